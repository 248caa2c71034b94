package io.flotilla.node.grpc.peer;

import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.stream.AdmittedStream;
import io.flotilla.node.broker.stream.OpenStreams;
import io.flotilla.node.broker.stream.QuotaMeter;
import io.flotilla.node.broker.work.Dispatchers;
import io.flotilla.node.grpc.call.GrpcStream;
import io.flotilla.proto.internal.v1.LeaseEventsRequest;
import io.flotilla.proto.internal.v1.LeaseEventsResponse;
import io.flotilla.proto.internal.v1.LeaseServiceGrpc;
import io.flotilla.proto.internal.v1.ReadFailingRequest;
import io.flotilla.proto.internal.v1.ReadFailingResponse;
import io.grpc.stub.StreamObserver;

/**
 * gRPC service through which other nodes reach the work groups of the partitions that this node
 * leads. Runs on flotilla-call; thread-safe.
 */
public final class LeaseService extends LeaseServiceGrpc.LeaseServiceImplBase {
  private final Dispatchers dispatchers;
  private final OpenStreams streams;

  public LeaseService(Dispatchers dispatchers, OpenStreams streams) {
    this.dispatchers = dispatchers;
    this.streams = streams;
  }

  @Override
  public StreamObserver<LeaseEventsRequest> leaseEvents(
      StreamObserver<LeaseEventsResponse> observer) {
    RequestContext context = PeerService.context();
    return new GrpcStream<>(observer)
        .connect(
            out -> dispatchers.lease(new AdmittedStream<>(context, out, QuotaMeter.NONE, streams)));
  }

  @Override
  public void readFailing(
      ReadFailingRequest request, StreamObserver<ReadFailingResponse> observer) {
    PeerService.respond(observer, dispatchers.read(request, PeerService.context()));
  }
}
