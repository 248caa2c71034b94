package io.flotilla.node.kafka.group;

import com.google.common.base.Strings;
import com.google.protobuf.ByteString;
import io.flotilla.kafka.wire.message.HeartbeatRequestData;
import io.flotilla.kafka.wire.message.HeartbeatResponseData;
import io.flotilla.kafka.wire.message.JoinGroupRequestData;
import io.flotilla.kafka.wire.message.JoinGroupResponseData;
import io.flotilla.kafka.wire.message.LeaveGroupRequestData;
import io.flotilla.kafka.wire.message.LeaveGroupRequestData.MemberIdentity;
import io.flotilla.kafka.wire.message.LeaveGroupResponseData;
import io.flotilla.kafka.wire.message.LeaveGroupResponseData.MemberResponse;
import io.flotilla.kafka.wire.message.SyncGroupRequestData;
import io.flotilla.kafka.wire.message.SyncGroupResponseData;
import io.flotilla.kafka.wire.protocol.ApiKeys;
import io.flotilla.kafka.wire.protocol.Errors;
import io.flotilla.node.broker.group.GroupApi;
import io.flotilla.node.broker.kafka.group.KafkaGroupApi;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.kafka.call.Api;
import io.flotilla.node.kafka.call.Call;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.KafkaRefusal;
import io.flotilla.proto.internal.v1.KafkaCallRequest;
import io.flotilla.proto.internal.v1.KafkaCallResponse;
import io.flotilla.proto.internal.v1.KafkaSync;
import io.flotilla.proto.state.v1.KafkaGroup;
import io.flotilla.proto.state.v1.KafkaMember;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.v1.RemoveGroupMemberRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** JoinGroup, SyncGroup, Heartbeat and LeaveGroup, for any protocol type. Thread-safe. */
record ClassicProtocol(KafkaGroupApi groups, GroupApi admin) {
  List<Api<?>> apis() {
    return List.of(
        Api.of(ApiKeys.JOIN_GROUP, 0, 9, JoinGroupRequestData.class, this::join)
            .withErrors(ClassicProtocol::error),
        Api.of(ApiKeys.SYNC_GROUP, 0, 5, SyncGroupRequestData.class, this::sync)
            .withErrors(ClassicProtocol::error),
        Api.of(ApiKeys.HEARTBEAT, 0, 4, HeartbeatRequestData.class, this::heartbeat)
            .withErrors(GroupApis::error)
            .withOrder(Api.Order.IMMEDIATE),
        Api.of(ApiKeys.LEAVE_GROUP, 0, 5, LeaveGroupRequestData.class, this::leave)
            .withErrors(GroupApis::error));
  }

  private static Errors error(FlotillaException why) {
    return switch (why.reason()) {
      case ERROR_REASON_GROUP_NOT_EMPTY -> Errors.INCONSISTENT_GROUP_PROTOCOL;
      // A member of the consumer protocol has the instance id, until it pauses or expires.
      case ERROR_REASON_INSTANCE_FENCED -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
      default -> GroupApis.error(why);
    };
  }

  private CompletableFuture<JoinGroupResponseData> join(JoinGroupRequestData request, Call call) {
    var sent =
        GroupApis.sender(request.groupId(), request.memberId(), request.groupInstanceId(), -1);
    MemberState.Builder member =
        sent.getJoinBuilder()
            .setProtocolType(request.protocolType())
            .setIdRequired(call.version() >= 4)
            .setMaySkipAssignment(call.version() >= 9)
            .getMemberBuilder()
            .setClientId(call.clientId())
            .setSessionTimeoutMs(request.sessionTimeoutMs());
    KafkaMember.Builder kafka =
        member.getKafkaBuilder().setRebalanceTimeoutMs(request.rebalanceTimeoutMs());
    for (var one : request.protocols()) {
      kafka
          .addProtocolsBuilder()
          .setName(one.name())
          .setMetadata(ByteString.copyFrom(one.metadata()));
    }
    if (request.protocolType().equals(ConsumerBytes.TYPE) && !request.protocols().isEmpty()) {
      ConsumerBytes.subscription(
          request.protocols().iterator().next().metadata(), sent.getJoinBuilder(), call);
    } else {
      kafka.setOpaque(true);
    }
    return GroupApis.asMember(groups, sent, call)
        .thenApply(joined -> joined(joined, call))
        .exceptionally(thrown -> {
          FlotillaException why = StatusMapper.rejection(thrown);
          if (!KafkaRefusal.UNKNOWN_MEMBER_ID.isIn(why)) {
            throw why;
          }
          return refused(Errors.UNKNOWN_MEMBER_ID, request.memberId(), call);
        });
  }

  private static JoinGroupResponseData refused(Errors error, String memberId, Call call) {
    return new JoinGroupResponseData()
        .setErrorCode(error.code())
        .setMemberId(memberId)
        .setProtocolName(call.version() >= 7 ? null : "");
  }

  private static JoinGroupResponseData joined(KafkaCallResponse joined, Call call) {
    if (joined.getIdRequired()) {
      return refused(Errors.MEMBER_ID_REQUIRED, joined.getMemberId(), call);
    }
    JoinGroupResponseData response = new JoinGroupResponseData().setMemberId(joined.getMemberId());
    call.add(joined.getSerializedSize());
    for (MemberState member : joined.getMembersList()) {
      response
          .members()
          .add(
              new JoinGroupResponseData.JoinGroupResponseMember()
                  .setMemberId(member.getMemberId())
                  .setGroupInstanceId(Strings.emptyToNull(member.getInstanceId()))
                  .setMetadata(member.getKafka().getProtocols(0).getMetadata().toByteArray()));
    }
    KafkaGroup group = joined.getGroup();
    return response
        .setGenerationId(group.getGeneration())
        .setProtocolType(group.getProtocolType())
        .setProtocolName(group.getProtocol())
        .setLeader(group.getLeaderId())
        .setSkipAssignment(joined.getSkipAssignment());
  }

  private CompletableFuture<SyncGroupResponseData> sync(SyncGroupRequestData request, Call call) {
    var sent =
        GroupApis.sender(
            request.groupId(),
            request.memberId(),
            request.groupInstanceId(),
            request.generationId());
    KafkaSync.Builder sync =
        sent.getSyncBuilder()
            .setProtocolType(Strings.nullToEmpty(request.protocolType()))
            .setProtocol(Strings.nullToEmpty(request.protocolName()));
    boolean parsed = List.of("", ConsumerBytes.TYPE).contains(sync.getProtocolType());
    for (var one : request.assignments()) {
      var assignment =
          sync.addAssignmentsBuilder()
              .setMemberId(one.memberId())
              .setAssignment(ByteString.copyFrom(one.assignment()));
      if (parsed) {
        ConsumerBytes.assignment(one.assignment(), assignment, call);
      }
    }
    return GroupApis.asMember(groups, sent, call)
        .thenApply(synced ->
            new SyncGroupResponseData()
                .setProtocolType(synced.getGroup().getProtocolType())
                .setProtocolName(synced.getGroup().getProtocol())
                .setAssignment(ConsumerBytes.synced(synced, call)));
  }

  private CompletableFuture<HeartbeatResponseData> heartbeat(
      HeartbeatRequestData request, Call call) {
    var sent =
        GroupApis.sender(
            request.groupId(),
            request.memberId(),
            request.groupInstanceId(),
            request.generationId());
    return GroupApis.asMember(groups, sent.setHeartbeat(true), call)
        .handle((done, thrown) ->
            new HeartbeatResponseData().setErrorCode(GroupApis.errorOf(thrown).code()));
  }

  private CompletableFuture<LeaveGroupResponseData> leave(
      LeaveGroupRequestData request, Call call) {
    if (call.version() < 3) {
      return leave(request.groupId(), new MemberIdentity().setMemberId(request.memberId()), call)
          .thenApply(one -> new LeaveGroupResponseData().setErrorCode(one.errorCode()));
    }
    // One at a time, since Call.admitMember would also exempt a concurrent removal from quotas.
    return GroupApis.inParts(request.members(), 1, call, one -> leave(request.groupId(), one, call))
        .thenApply(all -> new LeaveGroupResponseData().setMembers(all));
  }

  /** Fails for an error that concerns the group and not the member. */
  private CompletableFuture<MemberResponse> leave(String group, MemberIdentity who, Call call) {
    var sent = GroupApis.sender(group, who.memberId(), who.groupInstanceId(), -1).setLeave(true);
    return GroupApis.asMember(groups, sent, call)
        .thenApply(left -> Errors.NONE)
        .exceptionallyCompose(thrown ->
            KafkaRefusal.GROUP_AUTHORIZATION_FAILED.isIn(StatusMapper.rejection(thrown))
                ? remove(sent, call)
                : CompletableFuture.failedFuture(thrown))
        .exceptionally(thrown -> {
          FlotillaException why = StatusMapper.rejection(thrown);
          Errors error = GroupApis.error(why);
          if (error != Errors.UNKNOWN_MEMBER_ID && error != Errors.FENCED_INSTANCE_ID) {
            throw why;
          }
          return error;
        })
        .thenApply(error ->
            new MemberResponse()
                .setMemberId(who.memberId())
                .setGroupInstanceId(who.groupInstanceId())
                .setErrorCode(error.code()));
  }

  /** Removing the member of another user or protocol is an operator's change, and is audited. */
  private CompletableFuture<Errors> remove(KafkaCallRequest.Builder sent, Call call) {
    var request =
        RemoveGroupMemberRequest.newBuilder()
            .setGroup(sent.getGroup())
            .setMember(sent.getMemberId().isEmpty() ? sent.getInstanceId() : sent.getMemberId());
    return call.ask(admin::removeGroupMember, request.build()).thenApply(removed -> Errors.NONE);
  }
}
