package io.flotilla.node.raft.interceptor;

import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * Rejects requests that are addressed to another peer name. Ratis 3.3.0 never compares the name in
 * a request with its own. So a node with a new disk at an old address would respond for the member
 * that it replaces. It would accept that member's entries, and make it appear alive.
 *
 * <p>Also rejects a leader's InstallSnapshot request to a new member until the group is open. Ratis
 * marks the request as in progress before it finds that the log is not open yet. Ratis would then
 * report an installation in progress forever. Thread-safe; runs on the receiving thread.
 */
public final class PeerIdInterceptor implements ServerInterceptor {

  private final ByteString self;

  private final Predicate<RaftGroupId> isOpen;

  /**
   * @param isOpen true only if a group is certainly open on this node
   */
  public PeerIdInterceptor(String peerId, Predicate<RaftGroupId> isOpen) {
    this.isOpen = isOpen;
    this.self = RaftPeerId.valueOf(peerId).toByteString();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new CheckedListener<>(next.startCall(call, headers), call, this::refusal);
  }

  /** The reason for rejecting a message; null if it is accepted. */
  @Nullable Status refusal(Object message) {
    RaftRpcRequestProto request = CheckedListener.request(message);
    if (request == null) {
      return null;
    }
    if (!request.getReplyId().equals(self)) {
      return Status.FAILED_PRECONDITION.withDescription(
          "addressed to a peer that has been replaced");
    }
    RaftGroupId group = ProtoUtils.toRaftGroupId(request.getRaftGroupId());
    return message instanceof InstallSnapshotRequestProto && !isOpen.test(group)
        ? Status.UNAVAILABLE.withDescription("the group is being opened")
        : null;
  }
}
