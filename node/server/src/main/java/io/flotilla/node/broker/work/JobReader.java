package io.flotilla.node.broker.work;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.flotilla.batch.BadBatchException;
import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.BatchLimits;
import io.flotilla.batch.BatchOffsets;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.core.work.WorkRows;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Isolation;
import io.flotilla.node.partition.Partition;
import io.flotilla.proto.internal.v1.ReadJobsRequest;
import io.flotilla.proto.internal.v1.ReadJobsResponse;
import io.flotilla.proto.state.v1.Attempts;
import io.flotilla.proto.state.v1.Lease;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.StoredBatch;
import io.flotilla.proto.v1.JobFilter;
import io.flotilla.proto.v1.JobState;
import io.flotilla.proto.v1.OpenJob;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads the running and failing jobs of a partition, on its leader. Blocks on the disk, never on
 * the bucket.
 */
final class JobReader {
  private static final int KEY_BYTES_MAX = 200;
  private static final int PAGE_BYTES_MAX = 1 << 20;
  private static final int ROWS_A_READ = 200;

  /** Beyond this many decoded bytes, a call leaves the keys out. */
  private static final long DECODED_BYTES_MAX = 64 << 20;

  private final Partition partition;
  private final BatchLimits limits;
  private StoredBatch batch = StoredBatch.getDefaultInstance();
  private List<Event> events = List.of();
  private long decodedBytes;

  private JobReader(Partition partition, BatchLimits limits) {
    this.partition = partition;
    this.limits = limits;
  }

  static CompletableFuture<ReadJobsResponse> read(
      Partition partition, ReadJobsRequest request, BatchLimits limits, RequestContext context) {
    return context.compute(partition.end(), end -> new JobReader(partition, limits).read(request));
  }

  /** Whether a list must end here. Its last job then begins the next page. */
  static boolean isFull(List<OpenJob> jobs, int limit) {
    return jobs.size() >= limit
        || jobs.stream().mapToInt(OpenJob::getSerializedSize).sum() >= PAGE_BYTES_MAX;
  }

  private ReadJobsResponse read(ReadJobsRequest request) {
    OffsetState row = partition.committedOffsets().get(request.getGroup());
    if (row == null || row.getGeneration() < request.getBornGeneration()) {
      return ReadJobsResponse.getDefaultInstance();
    }
    WorkRows rows = partition.committedOffsets().workRows(request.getGroup());
    NavigableMap<Long, Lease> leases = new TreeMap<>();
    rows.leases(row).forEach(lease -> leases.put(lease.getOffset(), lease));
    List<OpenJob> found = new ArrayList<>();
    for (long offset : offsets(request, rows, leases.navigableKeySet())) {
      if (isFull(found, request.getLimit())) {
        break;
      }
      Lease lease = leases.get(offset);
      OpenJob.Builder job =
          describe(
              offset,
              Objects.requireNonNullElse(rows.attempts(offset), Attempts.getDefaultInstance()),
              lease != null);
      if (lease != null) {
        job.setWorker(rows.worker(lease)).setStartedUnixMs(lease.getStartedUnixMs());
      }
      found.add(job.build());
    }
    return ReadJobsResponse.newBuilder().addAllEvents(found).build();
  }

  /** The first jobs that match the filter, and perhaps some more. */
  private static SortedSet<Long> offsets(
      ReadJobsRequest request, WorkRows rows, NavigableSet<Long> leased) {
    JobFilter filter = request.getFilter();
    SortedSet<Long> offsets = new TreeSet<>();
    for (long next = request.getFromOffset();
        filter != JobFilter.JOB_FILTER_RUNNING && offsets.size() < request.getLimit(); ) {
      var failing = rows.failing(next, ROWS_A_READ);
      offsets.addAll(
          Maps.filterValues(
                  failing, one -> one.getParked() || filter != JobFilter.JOB_FILTER_PARKED)
              .keySet());
      if (failing.size() < ROWS_A_READ) {
        break;
      }
      next = failing.lastKey() + 1;
    }
    if (filter == JobFilter.JOB_FILTER_RUNNING || filter == JobFilter.JOB_FILTER_UNSPECIFIED) {
      offsets.addAll(leased.tailSet(request.getFromOffset()));
    }
    return offsets;
  }

  private OpenJob.Builder describe(long offset, Attempts attempts, boolean leased) {
    JobState state = leased ? JobState.JOB_STATE_RUNNING : JobState.JOB_STATE_WAITING;
    if (attempts.getParked()) {
      state =
          attempts.getDeadLetter() ? JobState.JOB_STATE_DEAD_LETTERING : JobState.JOB_STATE_PARKED;
    }
    OpenJob.Builder event =
        OpenJob.newBuilder()
            .setPartition(partition.id().partition())
            .setOffset(offset)
            .setState(state)
            .setDeliveryAttempts(attempts.getDeliveries())
            .setFailedAttempts(attempts.getFailures())
            .setNextAttemptUnixMs(leased ? 0 : attempts.getDueUnixMs())
            .setReason(attempts.getReason())
            .setDeadLetterError(attempts.getDeadLetterError());
    ByteString key = key(offset);
    return key == null ? event : event.setKey(key);
  }

  /** Null if the event has no key, or cannot be read. Its row is listed all the same. */
  private @Nullable ByteString key(long offset) {
    try {
      if (offset >= BatchOffsets.next(batch)
          && decodedBytes < DECODED_BYTES_MAX
          && !partition.isEvicted(offset)) {
        events = List.of();
        batch =
            partition.open(offset, Isolation.READ_COMMITTED, "").next(1).batches().stream()
                .findFirst()
                .orElse(batch);
        decodedBytes += batch.getBatch().getUncompressedBytes();
        events = BatchCodec.outline(batch.getBatch(), limits);
      }
      int index = BatchOffsets.indexOf(batch, offset);
      if (index >= events.size()
          || BatchOffsets.of(batch, index) != offset
          || !events.get(index).hasKey()) {
        return null;
      }
      ByteString key = events.get(index).getKey();
      return ByteString.copyFrom(
          key.substring(0, Math.min(key.size(), KEY_BYTES_MAX)).toByteArray());
    } catch (FlotillaException | BadBatchException unreadable) {
      return null;
    }
  }
}
