package io.flotilla.node.grpc.peer;

import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.stream.AdmittedStream;
import io.flotilla.node.broker.stream.OpenStreams;
import io.flotilla.node.broker.stream.QuotaMeter;
import io.flotilla.node.broker.work.Dispatchers;
import io.flotilla.node.grpc.call.GrpcStream;
import io.flotilla.proto.internal.v1.LeaseServiceGrpc;
import io.flotilla.proto.internal.v1.ReadJobsRequest;
import io.flotilla.proto.internal.v1.ReadJobsResponse;
import io.flotilla.proto.internal.v1.SettleJobsRequest;
import io.flotilla.proto.internal.v1.SettleJobsResponse;
import io.flotilla.proto.internal.v1.TakeJobsRequest;
import io.flotilla.proto.internal.v1.TakeJobsResponse;
import io.flotilla.proto.internal.v1.WatchJobsRequest;
import io.flotilla.proto.internal.v1.WatchJobsResponse;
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
  public void takeJobs(TakeJobsRequest request, StreamObserver<TakeJobsResponse> observer) {
    PeerService.respond(observer, dispatchers.takeForNode(request, PeerService.context()));
  }

  @Override
  public void settleJobs(SettleJobsRequest request, StreamObserver<SettleJobsResponse> observer) {
    PeerService.respond(observer, dispatchers.settle(request, PeerService.context()));
  }

  @Override
  public StreamObserver<WatchJobsRequest> watchJobs(StreamObserver<WatchJobsResponse> observer) {
    RequestContext context = PeerService.context();
    return new GrpcStream<>(observer)
        .connect(
            out -> dispatchers.watch(new AdmittedStream<>(context, out, QuotaMeter.NONE, streams)));
  }

  @Override
  public void readJobs(ReadJobsRequest request, StreamObserver<ReadJobsResponse> observer) {
    PeerService.respond(observer, dispatchers.read(request, PeerService.context()));
  }
}
