package io.flotilla.node.raft.ratis;

import io.flotilla.node.raft.group.RaftGroupIds;
import java.io.IOException;
import java.lang.reflect.Method;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a replica votes while the members of its group change.
 *
 * <p>In Ratis 3.3.0 a new member refuses votes until a leader has sent it an append as to a member.
 * So does a member that comes or goes, after a restart. If its vote is needed, no leader ever
 * comes. Here such a replica becomes a follower when a member asks for its vote.
 *
 * <p>A replica that left its group and comes back has lost entries that it once confirmed. It does
 * not vote before it has them again. Thread-safe; runs on the thread that receives.
 */
public final class VoteInterceptor implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(VoteInterceptor.class);

  private final Supplier<RaftServer> server;
  private final LongUnaryOperator votesFrom;

  /**
   * @param votesFrom for a group, the index that its log here must have reached to vote
   */
  public VoteInterceptor(Supplier<RaftServer> server, LongUnaryOperator votesFrom) {
    this.server = server;
    this.votesFrom = votesFrom;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    ServerCall<Q, A> answering =
        new SimpleForwardingServerCall<>(call) {
          @Override
          @SuppressWarnings("unchecked") // The same message with other values.
          public void sendMessage(A message) {
            super.sendMessage(
                message instanceof RequestVoteReplyProto reply ? (A) counted(reply) : message);
          }
        };
    return new CheckedListener<>(next.startCall(answering, headers), call, this::refusal);
  }

  /**
   * Ratis counts no vote that shows an empty log, for the voter may have lost its disk. Here that
   * one has another name, and an empty log is that of a founder that no leader has reached yet.
   */
  private static RequestVoteReplyProto counted(RequestVoteReplyProto reply) {
    return reply.getLastEntry().getTerm() > 0 ? reply : reply.toBuilder().clearLastEntry().build();
  }

  private @Nullable Status refusal(Object message) {
    if (!(message instanceof RequestVoteRequestProto vote)) {
      return null;
    }
    RaftRpcRequestProto request = vote.getServerRequest();
    RaftGroupId id = ProtoUtils.toRaftGroupId(request.getRaftGroupId());
    long group = RaftGroupIds.fromRatis(id);
    try {
      RaftServer.Division division = server.get().getDivision(id);
      if (division.getRaftLog().getNextIndex() <= votesFrom.applyAsLong(group)) {
        return Status.FAILED_PRECONDITION.withDescription("this replica has yet to catch up");
      }
      if (division.getRaftConf().getPeer(RaftPeerId.valueOf(request.getRequestorId())) != null) {
        startAsFollower(group, division);
      }
    } catch (IOException | IllegalStateException e) { // Ratis tells the candidate.
      LOG.debug("group {} is not open here", group, e);
    }
    return null;
  }

  private static void startAsFollower(long group, RaftServer.Division division) {
    synchronized (division) { // Ratis' own lock, under which an append would do the same
      if (division.getInfo().getLifeCycleState() != LifeCycle.State.STARTING) {
        return;
      }
      try {
        Method start = division.getClass().getDeclaredMethod("startAsPeer", RaftPeerRole.class);
        start.setAccessible(true);
        start.invoke(division, RaftPeerRole.FOLLOWER);
        LOG.info("replica votes during a change of members group={}", group);
      } catch (ReflectiveOperationException e) {
        LOG.warn("replica cannot vote, so there may be no leader group={}", group, e);
      }
    }
  }
}
