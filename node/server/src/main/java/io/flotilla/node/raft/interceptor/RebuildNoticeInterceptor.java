package io.flotilla.node.raft.interceptor;

import io.flotilla.node.raft.group.RaftGroupIds;
import java.io.IOException;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.ProtoUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A leader repeats its request to install a snapshot until the rebuild ends, and each request lists
 * the group's members. Ratis 3.3 then forgets the members, sets them again, and syncs a file. If
 * the election timeout passes in between, the replica finds that it is no member, and closes
 * itself. So this class removes the list if the replica has it already. Thread-safe.
 *
 * @param savedIndex the index of the configuration entry that a group has saved in that file
 */
public record RebuildNoticeInterceptor(Supplier<RaftServer> server, LongUnaryOperator savedIndex)
    implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(RebuildNoticeInterceptor.class);

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      @SuppressWarnings("unchecked") // The same message with other values.
      public void onMessage(Q message) {
        super.onMessage(
            message instanceof InstallSnapshotRequestProto notice && hasKnownMembers(notice)
                ? (Q) notice.toBuilder().clearLastRaftConfigurationLogEntryProto().build()
                : message);
      }
    };
  }

  private boolean hasKnownMembers(InstallSnapshotRequestProto notice) {
    RaftGroupId id = ProtoUtils.toRaftGroupId(notice.getServerRequest().getRaftGroupId());
    LogEntryProto entry = notice.getLastRaftConfigurationLogEntryProto();
    try {
      return entry.hasConfigurationEntry()
          && server
              .get()
              .getDivision(id)
              .getRaftConf()
              .equals(LogProtoUtils.toRaftConfiguration(entry))
          && savedIndex.applyAsLong(RaftGroupIds.fromRatis(id)) == entry.getIndex();
    } catch (IOException e) { // Ratis replies to the leader.
      LOG.debug("replica is not open here id={}", id, e);
      return false;
    }
  }
}
