package io.flotilla.node.broker.group;

import com.google.common.hash.Hashing;
import io.flotilla.node.broker.request.PeerCalls;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.broker.stream.CallThreads;
import io.flotilla.node.core.offsets.ResumePoints;
import io.flotilla.node.model.NodeClock;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.router.LeaderCall;
import io.flotilla.node.router.Router;
import io.flotilla.proto.internal.v1.OffsetSnapshot;
import io.flotilla.proto.internal.v1.ReadOffsetsRequest;
import io.flotilla.proto.state.v1.EndResumePoints;
import io.flotilla.proto.state.v1.ResumePoint;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks a partition's leader for a reader's {@link ResumePoints}. Many clients may be that reader,
 * and an answer may be lost. So the points end a minute after a client has fetched with its answer.
 * Once they are older than {@link #WAIT_MAX}, the answer is enough. Thread-safe; non-blocking.
 */
public record ResumeCalls(Router router) {
  /** How long a reader may stay without a position. Others with its id see an old end meanwhile. */
  public static final Duration WAIT_MAX = Duration.ofHours(1);

  private static final Logger LOG = LoggerFactory.getLogger(ResumeCalls.class);
  private static final Duration REPORT_MAX = Duration.ofSeconds(5);
  private static final long LAST_MS = Duration.ofMinutes(1).toMillis();

  /** Identifies a consumer on all its connections. */
  public static long reader(long owner, String clientId) {
    return Hashing.sha256().hashUnencodedChars(owner + " " + clientId).asLong();
  }

  /** Call it after the leader was confirmed for the request. */
  public CompletableFuture<OffsetSnapshot> ask(
      PartitionId id, long reader, RequestContext context) {
    return call(id, ReadOffsetsRequest.newBuilder().setReader(reader), context);
  }

  /** Reports that the reader has fetched at the offset of an answer with this version. */
  public void used(PartitionId id, long reader, long version) {
    var request = ReadOffsetsRequest.newBuilder().setReader(reader).setUsedVersion(version);
    var unused =
        CompletableFuture.completedFuture(RequestContext.ofNode(REPORT_MAX, Runnable::run))
            .thenCompose(context -> call(id, request, context))
            .whenComplete((_, failure) -> {
              if (failure != null) {
                LOG.debug("resume points stay until they are overdue partition={}", id, failure);
              }
            });
  }

  private CompletableFuture<OffsetSnapshot> call(
      PartitionId id, ReadOffsetsRequest.Builder about, RequestContext context) {
    ReadOffsetsRequest request = about.addPartitionIds(id.toLong()).build();
    return new LeaderCall(router, context.direct())
        .onLeader(id, led -> here(led, request, context), node -> there(node, request, context));
  }

  CompletableFuture<OffsetSnapshot> here(
      Partition led, ReadOffsetsRequest request, RequestContext context) {
    if (request.getUsedVersion() != 0) {
      endSoon(led, request.getReader(), request.getUsedVersion());
      return CompletableFuture.completedFuture(OffsetSnapshot.getDefaultInstance());
    }
    return context.compose(led.recentEnd(), end -> read(led, request.getReader(), end, context));
  }

  private void endSoon(Partition led, long reader, long version) {
    led.committedOffsets()
        .endResumePoints(
            EndResumePoints.newBuilder().setReader(reader).setVersion(version).build(),
            task -> soon(router.clock(), task));
  }

  /** Runs a short task when the last minute is over. */
  public static void soon(NodeClock clock, Runnable task) {
    CallThreads.after(clock, LAST_MS, Runnable::run, task);
  }

  private CompletableFuture<OffsetSnapshot> read(
      Partition led, long reader, long end, RequestContext context) {
    var points = led.committedOffsets().resumePoints(reader);
    if (points.isEmpty()) {
      return CompletableFuture.completedFuture(OffsetSnapshot.getDefaultInstance());
    }
    long endMs = points.stream().mapToLong(ResumePoint::getEndUnixMs).min().orElseThrow();
    long version = points.stream().mapToLong(ResumePoint::getVersion).max().orElseThrow();
    return context
        .lookups(led)
        .endAt(endMs, end)
        .thenApply(offset -> {
          long overdueMs = router.clock().unixMs() - WAIT_MAX.toMillis();
          points.stream()
              .filter(point -> point.getSetUnixMs() <= overdueMs)
              .mapToLong(ResumePoint::getVersion)
              .max()
              .ifPresent(overdue -> endSoon(led, reader, overdue));
          return OffsetSnapshot.newBuilder()
              .setResumeOffset(offset)
              .setResumeVersion(version)
              .build();
        });
  }

  private CompletableFuture<OffsetSnapshot> there(
      int node, ReadOffsetsRequest request, RequestContext context) {
    var peer = context.toPeer(router.channels().peer(node, context.payer()));
    return PeerCalls.future(peer.readOffsets(request))
        .thenApply(response -> {
          OffsetSnapshot points = response.getCommittedOffsets(0);
          if (points.hasFailure()) {
            throw StatusMapper.fromFailure(points.getFailure());
          }
          return points;
        });
  }
}
