package io.flotilla.node.raft.interceptor;

import io.flotilla.node.model.IdentityCheck;
import io.flotilla.node.model.Sender;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.raft.history.DivergenceCheck;
import io.flotilla.node.raft.history.LeaderTerms;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.util.ProtoUtils;

/**
 * Adds this node's identity to the headers of each Raft call. A leader or candidate also adds its
 * {@link LeaderTerms} to the first message, in a field that Ratis does not know. Cancels the calls
 * of a replica that has diverged or resigned. Thread-safe; runs on the sending thread.
 */
public record SenderInterceptor(
    IdentityCheck identity, DivergenceCheck divergence, HealthInterceptor health)
    implements ClientInterceptor {
  static final Metadata.Key<String> CLUSTER =
      Metadata.Key.of(Sender.CLUSTER_HEADER, Metadata.ASCII_STRING_MARSHALLER);
  static final Metadata.Key<String> NODE =
      Metadata.Key.of(Sender.NODE_HEADER, Metadata.ASCII_STRING_MARSHALLER);

  /** Far above the field numbers of Ratis. */
  private static final int TERMS_FIELD = 2_000;

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    return new Call<>(next.newCall(method, options));
  }

  /** The term of a message that only leaders send with their log; otherwise 0. */
  static long leaderTerm(Object message) {
    if (message instanceof AppendEntriesRequestProto append) {
      return append.getLeaderTerm();
    }
    return message instanceof InstallSnapshotRequestProto snapshot ? snapshot.getLeaderTerm() : 0;
  }

  static LeaderTerms leaderTerms(Message message) throws IOException {
    List<ByteString> values =
        message.getUnknownFields().getField(TERMS_FIELD).getLengthDelimitedList();
    if (values.isEmpty()) {
      throw new IOException("the caller sent no history");
    }
    return LeaderTerms.parse(values.get(0).asReadOnlyByteBuffer());
  }

  @SuppressWarnings("unchecked") // The same message with one more field.
  static <Q> Q with(Q message, LeaderTerms leaderTerms) {
    UnknownFieldSet.Field field =
        UnknownFieldSet.Field.newBuilder()
            .addLengthDelimited(ByteString.copyFrom(leaderTerms.toBytes()))
            .build();
    UnknownFieldSet fields = UnknownFieldSet.newBuilder().addField(TERMS_FIELD, field).build();
    return (Q) ((Message) message).toBuilder().setUnknownFields(fields).build();
  }

  private final class Call<Q, A> extends SimpleForwardingClientCall<Q, A> {
    private boolean introduced;
    private volatile boolean cancelled;

    Call(ClientCall<Q, A> call) {
      super(call);
    }

    @Override
    public void start(ClientCall.Listener<A> listener, Metadata headers) {
      Sender sender = identity.sender();
      headers.put(CLUSTER, sender.clusterId());
      headers.put(NODE, sender.header());
      super.start(listener, headers);
    }

    @Override
    public void sendMessage(Q message) {
      Q complete = message;
      try {
        if (health.withholds(message)) {
          throw new IOException("the local replica has resigned");
        }
        if (!introduced || divergence.stopsAny()) {
          complete = complete(message);
        }
      } catch (IOException | IllegalStateException e) { // Also while the log closes.
        cancelled = true;
        cancel(e.getMessage(), null);
      }
      introduced = true;
      if (!cancelled) {
        super.sendMessage(complete);
      }
    }

    private Q complete(Q message) throws IOException {
      RaftRpcRequestProto request = Objects.requireNonNull(CheckedListener.request(message));
      RaftGroupId group = ProtoUtils.toRaftGroupId(request.getRaftGroupId());
      if (divergence.isStopped(RaftGroupIds.fromRatis(group))) {
        throw new IOException("the local replica has diverged");
      }
      if (message instanceof RequestVoteRequestProto) {
        return with(message, divergence.asCandidate(group));
      }
      long term = leaderTerm(message);
      return term == 0 || introduced ? message : with(message, divergence.asLeader(group, term));
    }

    @Override
    public void halfClose() {
      if (!cancelled) {
        super.halfClose();
      }
    }
  }
}
