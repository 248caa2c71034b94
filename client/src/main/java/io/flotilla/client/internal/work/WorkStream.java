package io.flotilla.client.internal.work;

import io.flotilla.client.internal.connection.CallErrors;
import io.flotilla.client.internal.connection.Channels;
import io.flotilla.client.internal.connection.ServerRoute;
import io.flotilla.proto.v1.JoinWork;
import io.flotilla.proto.v1.WorkRequest;
import io.flotilla.proto.v1.WorkResponse;
import io.flotilla.proto.v1.WorkServiceGrpc;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * One Work stream to one node. Requests are sent while holding the worker's monitor. gRPC's threads
 * deliver the responses, one at a time. The worker's concurrency limits both directions.
 */
final class WorkStream implements StreamObserver<WorkResponse> {

  final ServerRoute route;
  final JoinWork join;
  private final WorkSession owner;
  private @Nullable ClientCallStreamObserver<WorkRequest> requests;

  /** Whether Joined was received. Guarded by the monitor. */
  boolean joined;

  /** When it was opened, or had its last response. */
  volatile long heardNanos = System.nanoTime();

  WorkStream(ServerRoute route, JoinWork join, WorkSession owner) {
    this.route = route;
    this.join = join;
    this.owner = owner;
  }

  void open(Channels channels) {
    requests =
        (ClientCallStreamObserver<WorkRequest>)
            WorkServiceGrpc.newStub(channels.to(route)).work(this);
    send(WorkRequest.newBuilder().setJoin(join).build());
  }

  void send(WorkRequest request) {
    if (requests != null) {
      requests.onNext(request);
    }
  }

  void cancel() {
    if (requests != null) {
      requests.cancel("the worker no longer uses this stream", null);
      requests = null;
    }
  }

  @Override
  public void onNext(WorkResponse response) {
    heardNanos = System.nanoTime();
    owner.onResponse(this, response);
  }

  @Override
  public void onError(Throwable thrown) {
    owner.onEnd(this, CallErrors.read(thrown));
  }

  @Override
  public void onCompleted() {
    owner.onEnd(this, CallErrors.unavailable("the server ended the stream"));
  }
}
