package io.flotilla.node.raft.ratis;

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
 * Lets a node answer under its own peer name only. Ratis 3.3.0 never compares the name that a
 * request is addressed to with the one that reads it, so a node with a new disk at an old address
 * would answer for the member that it replaces: take its entries, and count as alive in its place.
 *
 * <p>Also keeps a leader's question to a new member, whether it needs more than the log, until the
 * group is open: Ratis notes that the answer is in flight before it finds the log not open yet, and
 * would say so for ever. Thread-safe; runs on the thread that receives.
 */
final class PeerIdInterceptor implements ServerInterceptor {

  private final ByteString self;

  private final Predicate<RaftGroupId> isOpen;

  /**
   * @param isOpen whether a group is open here, for certain
   */
  PeerIdInterceptor(String peerId, Predicate<RaftGroupId> isOpen) {
    this.isOpen = isOpen;
    this.self = RaftPeerId.valueOf(peerId).toByteString();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new CheckedListener<>(next.startCall(call, headers), call, this::refusal);
  }

  /** Why a message is not taken; null when it is. */
  @Nullable Status refusal(Object message) {
    RaftRpcRequestProto request = CheckedListener.request(message);
    if (request == null) {
      return null;
    }
    if (!request.getReplyId().equals(self)) {
      return Status.FAILED_PRECONDITION.withDescription(
          "addressed to a peer that is no more; its place has been taken");
    }
    RaftGroupId group = ProtoUtils.toRaftGroupId(request.getRaftGroupId());
    return message instanceof InstallSnapshotRequestProto && !isOpen.test(group)
        ? Status.UNAVAILABLE.withDescription("the group is being opened")
        : null;
  }
}
