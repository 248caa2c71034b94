package io.flotilla.node.raft.interceptor;

import java.util.function.ToLongFunction;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.ProtoUtils;

/**
 * Lets a follower acknowledge only entries that its Raft log has flushed. After a broken
 * connection, the leader may resend entries that the follower is still writing. Ratis 3.3
 * acknowledges them as if they were on disk, and the leader would count them towards a majority.
 * This class changes such a reply to INCONSISTENCY, so the leader sends the unflushed entries
 * again. Thread-safe; runs on the thread that sends the reply.
 *
 * @param flushed the index up to which a group's log is on disk; negative when the group is not
 *     open here
 */
public record FlushedReplyInterceptor(ToLongFunction<RaftGroupId> flushed)
    implements ServerInterceptor {

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          @SuppressWarnings("unchecked") // The same message with other values.
          public void sendMessage(A message) {
            super.sendMessage(
                message instanceof AppendEntriesReplyProto reply
                    ? (A) limitToFlushed(reply)
                    : message);
          }
        },
        headers);
  }

  AppendEntriesReplyProto limitToFlushed(AppendEntriesReplyProto reply) {
    if (reply.getResult() != AppendResult.SUCCESS || reply.getIsHearbeat()) {
      return reply;
    }
    RaftGroupId group = ProtoUtils.toRaftGroupId(reply.getServerReply().getRaftGroupId());
    long onDisk = flushed.applyAsLong(group);
    if (reply.getMatchIndex() <= onDisk) {
      return reply;
    }
    return reply.toBuilder()
        .setResult(AppendResult.INCONSISTENCY)
        .setNextIndex(onDisk + 1)
        .setMatchIndex(RaftLog.INVALID_LOG_INDEX)
        .build();
  }
}
