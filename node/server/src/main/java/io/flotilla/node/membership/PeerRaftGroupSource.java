package io.flotilla.node.membership;

import io.flotilla.node.core.Applied;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.model.RaftGroupChunk;
import io.flotilla.node.model.RaftGroupTotals;
import io.flotilla.node.raft.group.RebuildSource;
import io.flotilla.node.raft.group.RebuildSource.RebuildSourceException;
import io.flotilla.node.router.Router;
import io.flotilla.proto.internal.v1.PeerServiceGrpc;
import io.flotilla.proto.internal.v1.RaftGroupEnd;
import io.flotilla.proto.internal.v1.RaftGroupRows;
import io.flotilla.proto.internal.v1.RaftGroupStart;
import io.flotilla.proto.internal.v1.StreamRaftGroupRequest;
import io.flotilla.proto.internal.v1.StreamRaftGroupResponse;
import io.grpc.CallOptions;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Downloads snapshots of Raft groups from other nodes. Thread-safe; a download runs on the caller's
 * thread.
 */
public record PeerRaftGroupSource(Router router) implements RebuildSource {

  /** A download fails if the peer sends not a byte for this long. A large chunk may take longer. */
  private static final long SILENCE_SECONDS_MAX = 30;

  @Override
  public void pull(String peerId, Pull pull, Sink sink) {
    StreamRaftGroupRequest request =
        StreamRaftGroupRequest.newBuilder()
            .setRaftGroup(pull.group())
            .setMinIndex(pull.minIndex())
            .setToken(pull.token())
            .setAfterChunk(pull.afterChunk())
            .setPosition(pull.position())
            .build();
    Inbox inbox = new Inbox();
    try {
      var channel = router.channels().to(NodeIdentity.nodeIdOf(peerId));
      var options = CallOptions.DEFAULT.withStreamTracerFactory(inbox);
      ClientCalls.asyncServerStreamingCall(
          channel.newCall(PeerServiceGrpc.getStreamRaftGroupMethod(), options), request, inbox);
    } catch (FlotillaException e) {
      throw new RebuildSourceException("peer " + peerId + " cannot be asked", e);
    }
    try {
      boolean more = true;
      while (more) {
        more = passToSink(inbox.take(), sink);
      }
    } finally {
      inbox.cancel();
    }
  }

  /** Passes one message to the sink. Returns false after the last one. */
  private static boolean passToSink(StreamRaftGroupResponse part, Sink sink) {
    switch (part.getPartCase()) {
      case START -> {
        RaftGroupStart start = part.getStart();
        sink.started(
            start.getToken(),
            new Applied(start.getTerm(), start.getIndex()),
            start.getMembers(),
            start.hasPlan() ? start.getPlan() : null);
      }
      case ROWS -> {
        RaftGroupRows rows = part.getRows();
        sink.chunk(
            new RaftGroupChunk(
                rows.getNumber(),
                rows.getTable(),
                rows.getPartitionId(),
                rows.getBlock(),
                rows.getCrc()));
      }
      case END -> {
        RaftGroupEnd end = part.getEnd();
        sink.ended(
            new RaftGroupTotals(end.getChunks(), end.getBytes(), end.getSum()), end.getMore());
        return false;
      }
      case PART_NOT_SET ->
          throw new RebuildSourceException("the peer sent an unknown message type");
    }
    return true;
  }

  /** Buffers the messages that were received and not yet read, at most as many as requested. */
  private static final class Inbox extends ClientStreamTracer.Factory
      implements ClientResponseObserver<StreamRaftGroupRequest, StreamRaftGroupResponse> {

    /**
     * Chunks that arrive while one is written. Each may be an event of 16 MB. The window of the
     * stream keeps the network busy.
     */
    private static final int AHEAD = 1;

    private record Item(@Nullable StreamRaftGroupResponse part, @Nullable Throwable fault) {}

    // Holds at most AHEAD messages and the end marker.
    private final BlockingQueue<Item> items = new LinkedBlockingQueue<>();
    private volatile @Nullable ClientCallStreamObserver<StreamRaftGroupRequest> call;
    private volatile boolean receiving;

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void inboundWireSize(long bytes) {
          receiving = true;
        }
      };
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<StreamRaftGroupRequest> observer) {
      call = observer;
      observer.disableAutoRequestWithInitial(AHEAD);
    }

    StreamRaftGroupResponse take() {
      Item item;
      try {
        do {
          receiving = false;
          item = items.poll(SILENCE_SECONDS_MAX, TimeUnit.SECONDS);
        } while (item == null && receiving);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new RebuildSourceException("the node is shutting down", e);
      }
      if (item == null) {
        throw new RebuildSourceException("no data for " + SILENCE_SECONDS_MAX + " s");
      }
      StreamRaftGroupResponse part = item.part();
      if (part == null) {
        throw item.fault() == null
            ? new RebuildSourceException("the stream ended too early")
            : new RebuildSourceException("the stream broke: " + item.fault(), item.fault());
      }
      ClientCallStreamObserver<StreamRaftGroupRequest> open = call;
      if (open != null) {
        open.request(1);
      }
      return part;
    }

    void cancel() {
      ClientCallStreamObserver<StreamRaftGroupRequest> open = call;
      if (open != null) {
        open.cancel("no more data is needed", null);
      }
    }

    @Override
    public void onNext(StreamRaftGroupResponse part) {
      items.add(new Item(part, null));
    }

    @Override
    public void onError(Throwable fault) {
      items.add(new Item(null, fault));
    }

    @Override
    public void onCompleted() {
      items.add(new Item(null, null));
    }
  }
}
