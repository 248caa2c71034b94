package io.flotilla.node.queue;

import io.flotilla.proto.internal.v1.ReadyJobs;
import io.flotilla.proto.internal.v1.TakeJobsRequest;
import io.flotilla.proto.internal.v1.TakeJobsResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the partition from which a waiting Receive call takes its jobs. If a call asked several
 * leaders at once, it could get more jobs than its worker can begin. So leaders report where jobs
 * are ready, and the calls take from those partitions in rotation. Not thread-safe.
 */
public final class ReadyPartitions {
  /** Leaders count their ready jobs only up to this number. */
  static final int PLENTY = 16;

  /** A partition is left out for this long if it was empty, although its report says otherwise. */
  public static final long PAUSE_MS = 50;

  /** A partition whose response is this late gets no further calls. */
  private static final long OVERDUE_MS = 2_000;

  /** A node that has been silent for that long gets only one call in this time. */
  private static final long PROBE_MS = 1_000;

  /** The most calls that wait for one partition. */
  private static final int SENT_MAX = 64;

  private static final int BYTES_MIN = 16 << 10;
  private static final int BYTES_MAX = 512 << 10;
  private static final int DEAD_LETTERS_MAX = 100;

  private record Sent(TakeJobsRequest request, long ms) {}

  private static final class Leader {
    long owesSinceMs = Long.MAX_VALUE; // of the first request after its last response
    long askedMs;
  }

  private static final class Source {
    Leader leader = new Leader();
    final long id;
    final List<Sent> sent = new ArrayList<>(0); // oldest first
    ReadyJobs reported = ReadyJobs.getDefaultInstance();

    /** From the last response with jobs, which may overtake the report. */
    ReadyJobs taken = ReadyJobs.getDefaultInstance();

    long pausedUntilMs = Long.MIN_VALUE;
    int jobBytes;
    int deadLetterBytes;

    Source(long id) {
      this.id = id;
    }

    int usedPoints(long worker) {
      int later =
          taken.getVersion() > reported.getVersion() ? taken.getUsedPointsOrDefault(worker, 0) : 0;
      return Math.max(later, reported.getUsedPointsOrDefault(worker, 0));
    }

    boolean hasJobs() {
      return reported.getJobs() == PLENTY
          || reported.getJobs() > sent.stream().mapToInt(one -> one.request.getCount()).sum();
    }

    boolean mayBeAsked(long nowMs) {
      return nowMs >= pausedUntilMs
          && sent.size() < SENT_MAX
          && (leader.owesSinceMs > nowMs - OVERDUE_MS || nowMs - leader.askedMs >= PROBE_MS)
          && (sent.isEmpty() || nowMs - sent.get(0).ms < OVERDUE_MS);
    }
  }

  private final Map<Long, Source> sources = new HashMap<>();
  private final Set<Source> rotation = new LinkedHashSet<>(); // those with anything ready
  private final Set<String> askingForSuspects = new HashSet<>(); // workers
  private final Map<Integer, Leader> leaders = new HashMap<>();
  private int lastJobBytes; // of any partition

  /** Takes a leader's report. */
  public void report(long partitionId, int nodeId, ReadyJobs jobs) {
    Source source = sources.computeIfAbsent(partitionId, Source::new);
    source.reported = jobs;
    source.leader = leaders.computeIfAbsent(nodeId, any -> new Leader());
    source.pausedUntilMs = Long.MIN_VALUE;
    boolean any = jobs.getJobs() > 0 || jobs.getSuspectPoints() > 0 || jobs.getDeadLetters();
    var unused = any ? rotation.add(source) : rotation.remove(source);
  }

  /** A partition is left out until its next report. Its workers may still run its suspects. */
  public void lost(long partitionId) {
    Source source = sources.get(partitionId);
    if (source != null) {
      rotation.remove(source);
      source.reported =
          source.taken.getVersion() > source.reported.getVersion() ? source.taken : source.reported;
      source.taken = ReadyJobs.getDefaultInstance();
    }
  }

  /** Forgets a partition that was deleted. */
  public void remove(long partitionId) {
    rotation.remove(sources.remove(partitionId));
  }

  /** The size of the largest job in a partition's last response; 0 if it is not known. */
  public int jobBytes(long partitionId) {
    Source source = sources.get(partitionId);
    return source == null ? 0 : source.jobBytes;
  }

  /** Whether no leader reports anything. */
  public boolean isEmpty() {
    return rotation.isEmpty();
  }

  /**
   * Completes a request with a partition, and with limits for bytes and suspects. {@link #ended}
   * must follow.
   *
   * @param knowsPoints false while the first report of some partition is still to come
   * @return null if no partition has anything for it
   */
  public @Nullable TakeJobsRequest choose(TakeJobsRequest wanted, boolean knowsPoints, long nowMs) {
    int free = knowsPoints && !wanted.getDeadLetters() ? -1 : 0; // Counted only if needed.
    for (Source source : rotation) {
      int needed = source.reported.getSuspectPoints();
      free = free < 0 && needed > 0 ? freePoints(wanted) : free;
      boolean suspects = needed > 0 && needed <= free;
      if (source.mayBeAsked(nowMs)
          && (wanted.getDeadLetters()
              ? source.reported.getDeadLetters()
              : suspects || source.hasJobs())) {
        return send(source, wanted.toBuilder().setFreePoints(suspects ? free : 0), nowMs);
      }
    }
    return null;
  }

  private int freePoints(TakeJobsRequest wanted) {
    if (askingForSuspects.contains(wanted.getWorker())) {
      return 0;
    }
    long worker = Hashes.worker(wanted.getOwner(), wanted.getWorker());
    int used = sources.values().stream().mapToInt(one -> one.usedPoints(worker)).sum();
    return Math.max(0, Suspects.WORKER_POINTS - used);
  }

  private TakeJobsRequest send(Source source, TakeJobsRequest.Builder request, long nowMs) {
    if (request.getDeadLetters()) {
      request.setCount(DEAD_LETTERS_MAX);
    }
    if (request.getFreePoints() > 0) {
      askingForSuspects.add(request.getWorker());
    }
    int last = request.getDeadLetters() ? source.deadLetterBytes : source.jobBytes;
    int expected = last > 0 ? last : Math.min(lastJobBytes, 4 * BYTES_MAX);
    int one = expected + expected / 8;
    int all = (int) Math.min(BYTES_MAX, (long) one * request.getCount());
    int wanted = request.getBytes() > 0 ? request.getBytes() : BYTES_MAX;
    int bytes = Math.max(one, Math.min(wanted, Math.max(BYTES_MIN, all)));
    TakeJobsRequest built = request.setPartitionId(source.id).setBytes(bytes).build();
    source.leader.askedMs = nowMs;
    source.leader.owesSinceMs = Math.min(source.leader.owesSinceMs, nowMs);
    source.sent.add(new Sent(built, nowMs));
    rotation.remove(source);
    rotation.add(source);
    return built;
  }

  /** Takes the response to a chosen request; null if it has failed. */
  public void ended(TakeJobsRequest request, @Nullable TakeJobsResponse response, long nowMs) {
    if (request.getFreePoints() > 0) {
      askingForSuspects.remove(request.getWorker());
    }
    Source source = sources.get(request.getPartitionId());
    if (source == null) {
      return;
    }
    source.sent.removeIf(one -> one.request.getId() == request.getId());
    source.leader.owesSinceMs = response == null ? source.leader.owesSinceMs : Long.MAX_VALUE;
    if (response == null || response.getLargestBytes() == 0) {
      source.pausedUntilMs = nowMs + PAUSE_MS;
      return;
    }
    if (request.getDeadLetters()) {
      source.deadLetterBytes = response.getLargestBytes();
      return;
    }
    source.jobBytes = response.getLargestBytes();
    lastJobBytes = source.jobBytes;
    if (response.getEventsCount() == 0
        && source.jobBytes > request.getBytes()
        && rotation.contains(source)) {
      // It keeps its turn. Otherwise each partition would be read in vain before the first job.
      List<Source> others = List.copyOf(rotation);
      rotation.clear();
      rotation.add(source);
      rotation.addAll(others);
    }
    if (request.getFreePoints() > 0
        && response.getReady().getVersion() >= source.taken.getVersion()) {
      source.taken = response.getReady();
    }
  }
}
