package io.flotilla.node.raft.interceptor;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * Rejects calls from peers to groups that are being closed or opened. In Ratis 3.3, an append that
 * reaches a starting group makes the start fail, and the parts already started are leaked. The peer
 * retries a rejected call. Also rejects entries for a replica that cannot apply them until it is
 * rebuilt. Thread-safe; runs on the transport's threads.
 */
public final class ClosedRaftGroupInterceptor implements ServerInterceptor {

  private final Set<RaftGroupId> shut = ConcurrentHashMap.newKeySet();
  private final Predicate<RaftGroupId> offline;

  public ClosedRaftGroupInterceptor(Predicate<RaftGroupId> offline) {
    this.offline = offline;
  }

  public void shut(RaftGroupId group) {
    shut.add(group);
  }

  public void open(RaftGroupId group) {
    shut.remove(group);
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new CheckedListener<>(next.startCall(call, headers), call, this::rejection);
  }

  private @Nullable Status rejection(Object message) {
    RaftRpcRequestProto request = CheckedListener.request(message);
    if (request == null) {
      return null;
    }
    RaftGroupId group = ProtoUtils.toRaftGroupId(request.getRaftGroupId());
    if (message instanceof AppendEntriesRequestProto && offline.test(group)) {
      return Status.UNAVAILABLE.withDescription("the replica is being rebuilt");
    }
    return shut.contains(group)
        ? Status.UNAVAILABLE.withDescription("the group is being opened")
        : null;
  }
}
