package io.flotilla.node.grpc.peer;

import io.flotilla.node.broker.schedule.LeaderSchedules;
import io.flotilla.proto.internal.v1.ReadScheduledRequest;
import io.flotilla.proto.internal.v1.ReadScheduledResponse;
import io.flotilla.proto.internal.v1.SchedulePeerServiceGrpc;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** gRPC service for scheduled events between nodes. Runs on flotilla-call; thread-safe. */
public final class SchedulePeerService extends SchedulePeerServiceGrpc.SchedulePeerServiceImplBase {

  private final LeaderSchedules leader;

  public SchedulePeerService(LeaderSchedules leader) {
    this.leader = leader;
  }

  @Override
  public void readScheduled(
      ReadScheduledRequest request, StreamObserver<ReadScheduledResponse> observer) {
    PeerService.respond(
        observer, CompletableFuture.completedFuture(request).thenApply(leader::read));
  }
}
