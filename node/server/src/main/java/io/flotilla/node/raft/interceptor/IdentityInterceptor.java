package io.flotilla.node.raft.interceptor;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.IdentityCheck;
import io.flotilla.node.model.Sender;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.raft.history.DivergenceCheck;
import io.flotilla.node.raft.history.LeaderTerms;
import java.io.IOException;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * Checks what {@link SenderInterceptor} adds to each Raft call: the caller's identity, and its
 * history of the group. Ratis checks neither. Thread-safe; runs on the receiving thread.
 *
 * <p>Also rejects requests that are addressed to another peer name, which Ratis 3.3 never compares
 * with its own. A node with a new disk at an old address would accept the entries of the member
 * that it replaces, and make it appear alive.
 *
 * <p>Also rejects a leader's InstallSnapshot request to a new member until the group is open. Ratis
 * marks the request as in progress before it finds that the log is not open yet. Ratis would then
 * report an installation in progress forever.
 */
public final class IdentityInterceptor implements ServerInterceptor {
  private final IdentityCheck identity;
  private final DivergenceCheck divergence;
  private final ByteString self;
  private final Predicate<RaftGroupId> isOpen;

  /**
   * @param isOpen true only if a group is certainly open on this node
   */
  public IdentityInterceptor(
      IdentityCheck identity, DivergenceCheck divergence, Predicate<RaftGroupId> isOpen) {
    this.identity = identity;
    this.divergence = divergence;
    this.isOpen = isOpen;
    this.self = RaftPeerId.valueOf(identity.self().peerId()).toByteString();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Sender sender;
    try {
      sender =
          Sender.parse(headers.get(SenderInterceptor.CLUSTER), headers.get(SenderInterceptor.NODE));
      identity.admit(sender);
      identity.requirePeer(sender);
    } catch (FlotillaException e) {
      call.close(Status.FAILED_PRECONDITION.withDescription(e.getMessage()), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    return new CheckedListener<>(next.startCall(call, headers), call, new Call(sender)::rejection);
  }

  /** One call. All messages of a stream come from the leader of one group in one term. */
  private final class Call {
    private final Sender sender;
    private @Nullable LeaderTerms leaderTerms;
    private boolean compared;

    Call(Sender sender) {
      this.sender = sender;
    }

    /** The reason for rejecting a message; null if it is accepted. */
    @Nullable Status rejection(Object message) {
      RaftRpcRequestProto request = CheckedListener.request(message);
      if (request == null) {
        return null;
      }
      if (!request.getReplyId().equals(self)) {
        return Status.FAILED_PRECONDITION.withDescription(
            "addressed to a peer that has been replaced");
      }
      if (!identity.hasId(sender)) {
        return Status.FAILED_PRECONDITION.withDescription("the caller does not have its node id");
      }
      RaftGroupId group = ProtoUtils.toRaftGroupId(request.getRaftGroupId());
      if (message instanceof InstallSnapshotRequestProto && !isOpen.test(group)) {
        return Status.UNAVAILABLE.withDescription("the group is being opened");
      }
      try {
        return (compared || compare((Message) message, group))
                && !divergence.isStopped(RaftGroupIds.fromRatis(group))
            ? null
            : Status.FAILED_PRECONDITION.withDescription("this replica has another history");
      } catch (IOException | IllegalStateException e) { // Also while the log opens or closes.
        return Status.UNAVAILABLE.withDescription("the histories cannot be compared: " + e);
      }
    }

    /** Returns false for a candidate that must get no vote. */
    private boolean compare(Message message, RaftGroupId group) throws IOException {
      long term = SenderInterceptor.leaderTerm(message);
      if (term > 0) {
        leaderTerms = leaderTerms == null ? SenderInterceptor.leaderTerms(message) : leaderTerms;
        compared = divergence.compareLeader(group, sender.peerId(), term, leaderTerms);
      } else if (message instanceof RequestVoteRequestProto vote
          && divergence.contradictsCandidate(
              group,
              TermIndex.valueOf(vote.getCandidateLastEntry()),
              SenderInterceptor.leaderTerms(vote))) {
        identity.report("node " + sender.nodeId() + " asks for votes, but has another history");
        return false;
      }
      return true;
    }
  }
}
