package io.flotilla.node.raft.interceptor;

import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** Rejects a call at the first message that fails a check, and forwards nothing after it. */
final class CheckedListener<Q, A> extends SimpleForwardingServerCallListener<Q> {
  private final ServerCall<Q, A> call;
  private final Function<Object, @Nullable Status> rejection;
  private boolean refused;

  CheckedListener(
      ServerCall.Listener<Q> next,
      ServerCall<Q, A> call,
      Function<Object, @Nullable Status> rejection) {
    super(next);
    this.call = call;
    this.rejection = rejection;
  }

  @Override
  public void onMessage(Q message) {
    if (refused) {
      return;
    }
    Status why = rejection.apply(message);
    if (why == null) {
      super.onMessage(message);
      return;
    }
    refused = true;
    call.close(why, new Metadata());
    super.onCancel();
  }

  @Override
  public void onHalfClose() {
    if (!refused) {
      super.onHalfClose();
    }
  }

  @Override
  public void onCancel() {
    if (!refused) {
      super.onCancel();
    }
  }

  @Override
  public void onComplete() {
    if (!refused) {
      super.onComplete();
    }
  }

  @Override
  public void onReady() {
    if (!refused) {
      super.onReady();
    }
  }

  /** The header that all requests between peers share; null for any other message. */
  static @Nullable RaftRpcRequestProto request(Object message) {
    return switch (message) {
      case AppendEntriesRequestProto append -> append.getServerRequest();
      case RequestVoteRequestProto vote -> vote.getServerRequest();
      case InstallSnapshotRequestProto snapshot -> snapshot.getServerRequest();
      case StartLeaderElectionRequestProto election -> election.getServerRequest();
      case ReadIndexRequestProto read -> read.getServerRequest();
      default -> null;
    };
  }
}
