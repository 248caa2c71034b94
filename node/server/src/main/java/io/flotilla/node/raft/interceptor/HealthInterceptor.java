package io.flotilla.node.raft.interceptor;

import io.flotilla.node.raft.group.ReplicaHealth;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * Tells each {@link ReplicaHealth} how far its leader is. Ratis keeps only the commit index that
 * the local log has reached. Thread-safe; runs on the receiving thread.
 *
 * @param replicas returns null if the group is not open here
 */
public record HealthInterceptor(Function<RaftGroupId, @Nullable ReplicaHealth> replicas)
    implements ServerInterceptor {

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onMessage(Q message) {
        received(message);
        super.onMessage(message);
      }
    };
  }

  private void received(Object message) {
    ReplicaHealth replica = replicaOf(message);
    if (replica == null) {
      return;
    }
    if (message instanceof AppendEntriesRequestProto append && append.getCommitInfosCount() > 0) {
      replica.leaderCommitted(append.getCommitInfos(0).getCommitIndex()); // The sender is first.
    } else if (message instanceof InstallSnapshotRequestProto rebuild) {
      replica.require(rebuild.getNotification().getFirstAvailableTermIndex().getIndex() - 1);
    }
  }

  /** Whether a message must not be sent, because its replica has resigned. */
  boolean withholds(Object message) {
    ReplicaHealth replica = replicaOf(message);
    return replica != null
        && (message instanceof RequestVoteRequestProto
            ? replica.abstains()
            : replica.hasResigned(SenderInterceptor.leaderTerm(message)));
  }

  private @Nullable ReplicaHealth replicaOf(Object message) {
    RaftRpcRequestProto request = CheckedListener.request(message);
    return request == null
        ? null
        : replicas.apply(ProtoUtils.toRaftGroupId(request.getRaftGroupId()));
  }
}
