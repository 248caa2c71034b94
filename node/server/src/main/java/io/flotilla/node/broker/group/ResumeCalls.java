package io.flotilla.node.broker.group;

import com.google.common.hash.Hashing;
import io.flotilla.node.broker.request.PeerCalls;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.broker.stream.CallThreads;
import io.flotilla.node.core.offsets.ResumePoints;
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

/**
 * Asks a partition's leader for a reader's {@link ResumePoints}. Many clients may be that reader,
 * and an answer may be lost. So an answer does not end them, but begins their last minute. Time in
 * which nobody could get one does not count. Thread-safe; non-blocking.
 */
public record ResumeCalls(Router router) {
  private static final long AFTER_ANSWER_MS = Duration.ofMinutes(1).toMillis();

  /** Identifies a consumer on all its connections. */
  public static long reader(long owner, String clientId) {
    return Hashing.sha256().hashUnencodedChars(owner + " " + clientId).asLong();
  }

  /** Call it after the leader was confirmed for the request. */
  public CompletableFuture<OffsetSnapshot> ask(
      PartitionId id, long reader, RequestContext context) {
    return new LeaderCall(router, context.direct())
        .onLeader(id, led -> here(led, reader, context), node -> there(node, id, reader, context));
  }

  CompletableFuture<OffsetSnapshot> here(Partition led, long reader, RequestContext context) {
    return context.compose(led.recentEnd(), end -> read(led, reader, end, context));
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
          led.committedOffsets()
              .endResumePoints(
                  EndResumePoints.newBuilder().setReader(reader).setVersion(version).build(),
                  task -> CallThreads.after(router.clock(), AFTER_ANSWER_MS, Runnable::run, task));
          return OffsetSnapshot.newBuilder()
              .setResumeOffset(offset)
              .setResumeVersion(version)
              .build();
        });
  }

  private CompletableFuture<OffsetSnapshot> there(
      int node, PartitionId id, long reader, RequestContext context) {
    var request = ReadOffsetsRequest.newBuilder().setReader(reader).addPartitionIds(id.toLong());
    var peer = context.toPeer(router.channels().peer(node, context.payer()));
    return PeerCalls.future(peer.readOffsets(request.build()))
        .thenApply(response -> {
          OffsetSnapshot points = response.getCommittedOffsets(0);
          if (points.hasFailure()) {
            throw StatusMapper.fromFailure(points.getFailure());
          }
          return points;
        });
  }
}
