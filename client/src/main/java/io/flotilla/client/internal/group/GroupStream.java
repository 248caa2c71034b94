package io.flotilla.client.internal.group;

import io.flotilla.client.GroupOptions;
import io.flotilla.client.internal.common.Deadlines;
import io.flotilla.client.internal.connection.CallErrors;
import io.flotilla.client.internal.connection.Channels;
import io.flotilla.client.internal.connection.ServerRoute;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.proto.v1.Assignor;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.GroupConsumerServiceGrpc;
import io.flotilla.proto.v1.JoinGroup;
import io.flotilla.proto.v1.LeaveGroup;
import io.flotilla.proto.v1.ReleasePartitions;
import io.flotilla.proto.v1.TopicPartition;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One Consume stream to one node. Requests are sent while holding the monitor that guards the
 * {@link GroupMembership}. gRPC's threads deliver the responses, one at a time. It needs no flow
 * control, because it carries only small messages.
 */
final class GroupStream implements StreamObserver<ConsumeResponse> {

  private final ServerRoute route;
  private final GroupMembership owner;
  private @Nullable ClientCallStreamObserver<ConsumeRequest> requests;

  /** Whether Joined was received. Guarded by the monitor. */
  boolean joined;

  /** Whether the next Assigned lists all partitions of the member. Guarded by the monitor. */
  boolean assignsAll;

  GroupStream(ServerRoute route, GroupMembership owner) {
    this.route = route;
    this.owner = owner;
  }

  ServerRoute route() {
    return route;
  }

  /** Joins the group, or resumes a session if a token is given. */
  void open(Channels channels, JoinGroup join) {
    requests =
        (ClientCallStreamObserver<ConsumeRequest>)
            GroupConsumerServiceGrpc.newStub(channels.to(route)).consume(this);
    request(ConsumeRequest.newBuilder().setJoin(join).build());
  }

  static JoinGroup join(GroupOptions options, Position from, String token, String formerMemberId) {
    return JoinGroup.newBuilder()
        .setGroup(options.group())
        .addAllTopics(options.topics())
        .setStart(from)
        .setInstanceId(options.instanceId())
        .setSessionToken(token)
        .setFormerMemberId(options.instanceId().isEmpty() ? "" : formerMemberId)
        .setSessionTimeoutMs(ms(options.sessionTimeout()))
        .setRevokeTimeoutMs(ms(options.revokeTimeout()))
        .setAssignmentsOnly(true)
        .setAssignor(
            switch (options.assignor()) {
              case STICKY -> Assignor.ASSIGNOR_STICKY;
              case RANGE -> Assignor.ASSIGNOR_RANGE;
              case RACK_AWARE -> Assignor.ASSIGNOR_RACK_AWARE;
            })
        .setRack(options.rack())
        .setClientId(options.clientId())
        .build();
  }

  /** Converts to milliseconds. The cluster rejects a timeout that is over its limit. */
  private static int ms(Duration timeout) {
    return (int) Math.min(Integer.MAX_VALUE, Deadlines.nanos(timeout) / 1_000_000);
  }

  void release(List<TopicPartition> partitions) {
    request(
        ConsumeRequest.newBuilder()
            .setRelease(ReleasePartitions.newBuilder().addAllPartitions(partitions))
            .build());
  }

  /** Leaves the group; the server ends the stream when the group has removed the member. */
  void leave() {
    request(ConsumeRequest.newBuilder().setLeave(LeaveGroup.getDefaultInstance()).build());
    if (requests != null) {
      requests.onCompleted();
    }
  }

  private void request(ConsumeRequest request) {
    if (requests != null) {
      requests.onNext(request);
    }
  }

  void cancel() {
    if (requests != null) {
      requests.cancel("the member no longer uses this stream", null);
    }
  }

  @Override
  public void onNext(ConsumeResponse response) {
    owner.onResponse(this, response);
  }

  @Override
  public void onError(Throwable thrown) {
    owner.onEnd(this, CallErrors.read(thrown));
  }

  @Override
  public void onCompleted() {
    owner.onCompleted(this, CallErrors.unavailable("the server ended the stream"));
  }
}
