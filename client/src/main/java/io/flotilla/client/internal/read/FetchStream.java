package io.flotilla.client.internal.read;

import io.flotilla.client.internal.connection.CallErrors;
import io.flotilla.client.internal.connection.Channels;
import io.flotilla.client.internal.connection.ServerRoute;
import io.flotilla.proto.v1.FetchPartition;
import io.flotilla.proto.v1.FetchStreamRequest;
import io.flotilla.proto.v1.FetchStreamResponse;
import io.grpc.CallOptions;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One FetchStream to one node, for the partitions that one {@link Fetcher} reads from that node.
 * Requests are sent while holding the fetcher's monitor. gRPC's threads deliver the responses, one
 * at a time. Credit limits the server, not transport flow control.
 */
final class FetchStream implements StreamObserver<FetchStreamResponse> {

  /**
   * Credit is returned in this many pieces, not per batch, because each return causes a read and a
   * response on the node.
   */
  private static final int PIECES = 4;

  private static final long PIECE_MAX = 1 << 20;

  /** A node allows this many partitions on one stream. */
  private static final int FETCHES_MAX = 1_000;

  private final ServerRoute route;
  private final Fetcher owner;

  /** The stream's total credit: held by the node, used by queued batches, or not yet returned. */
  private final long share;

  private @Nullable ClientCallStreamObserver<FetchStreamRequest> requests;
  private long unreturned;

  /** Credit that the stream gets once the batches of earlier streams have left the queue. */
  long withheld;

  /** How many more partitions the stream can read. */
  int room = FETCHES_MAX;

  FetchStream(ServerRoute route, Fetcher owner, long share) {
    this.route = route;
    this.owner = owner;
    this.share = share;
  }

  ServerRoute route() {
    return route;
  }

  void open(Channels channels) {
    requests =
        (ClientCallStreamObserver<FetchStreamRequest>)
            ClientCalls.asyncBidiStreamingCall(
                channels.to(route).newCall(FetchResponses.METHOD, CallOptions.DEFAULT), this);
  }

  void add(List<FetchPartition> partitions, long credit) {
    request(FetchStreamRequest.newBuilder().addAllAdd(partitions).setCreditBytes(credit).build());
  }

  void remove(int fetchId) {
    request(FetchStreamRequest.newBuilder().addRemove(fetchId).build());
  }

  /** Returns credit for dequeued batches, in large pieces but before the node runs out. */
  void credit(long bytes) {
    unreturned += bytes;
    if (unreturned >= Math.min(share / PIECES, PIECE_MAX)) {
      request(FetchStreamRequest.newBuilder().setCreditBytes(unreturned).build());
      unreturned = 0;
    }
  }

  private void request(FetchStreamRequest request) {
    if (requests != null) {
      requests.onNext(request);
    }
  }

  void cancel() {
    if (requests != null) {
      requests.cancel("the subscriber has left", null);
    }
  }

  @Override
  public void onNext(FetchStreamResponse response) {
    owner.onResponse(this, response);
  }

  @Override
  public void onError(Throwable thrown) {
    owner.onLost(this, CallErrors.read(thrown));
  }

  @Override
  public void onCompleted() {
    owner.onLost(this, CallErrors.unavailable("the server ended the stream"));
  }
}
