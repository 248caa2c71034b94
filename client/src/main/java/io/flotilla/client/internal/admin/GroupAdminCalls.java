package io.flotilla.client.internal.admin;

import io.flotilla.client.Assignor;
import io.flotilla.client.CommittedOffset;
import io.flotilla.client.GroupChange;
import io.flotilla.client.GroupDescription;
import io.flotilla.client.GroupDescription.Kind;
import io.flotilla.client.GroupDescription.State;
import io.flotilla.client.GroupMemberDescription;
import io.flotilla.client.GroupPartitionDescription;
import io.flotilla.client.GroupPartitionDescription.Progress;
import io.flotilla.client.GroupReset;
import io.flotilla.client.StartPosition;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.internal.connection.ClusterConnection;
import io.flotilla.client.internal.connection.UnaryCalls;
import io.flotilla.proto.v1.ConsumerGroup;
import io.flotilla.proto.v1.DeleteGroupRequest;
import io.flotilla.proto.v1.DescribeGroupRequest;
import io.flotilla.proto.v1.FetchOffsetsRequest;
import io.flotilla.proto.v1.FetchOffsetsResponse;
import io.flotilla.proto.v1.GroupAdminServiceGrpc;
import io.flotilla.proto.v1.GroupAdminServiceGrpc.GroupAdminServiceBlockingStub;
import io.flotilla.proto.v1.GroupConsumerServiceGrpc;
import io.flotilla.proto.v1.GroupMember;
import io.flotilla.proto.v1.GroupPartition;
import io.flotilla.proto.v1.GroupState;
import io.flotilla.proto.v1.ListGroupsRequest;
import io.flotilla.proto.v1.ListGroupsResponse;
import io.flotilla.proto.v1.RemoveGroupMemberRequest;
import io.flotilla.proto.v1.ResetGroupRequest;
import io.flotilla.proto.v1.ResetPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** The part of {@link AdminCalls} that is about consumer groups. Thread-safe. */
record GroupAdminCalls(ClusterConnection cluster, Duration timeout) {

  private static final int PAGE_SIZE = 1_000;

  List<GroupDescription> list(String prefix) {
    List<GroupDescription> groups = new ArrayList<>();
    String token = "";
    do {
      ListGroupsRequest request =
          ListGroupsRequest.newBuilder()
              .setPageSize(PAGE_SIZE)
              .setPageToken(token)
              .setPrefix(prefix)
              .build();
      ListGroupsResponse page = call(stub -> stub.listGroups(request), UnaryCalls.Repeat.READ);
      page.getGroupsList().forEach(group -> groups.add(group(group)));
      token = page.getNextPageToken();
    } while (!token.isEmpty());
    return groups;
  }

  GroupDescription describe(String group) {
    DescribeGroupRequest request = DescribeGroupRequest.newBuilder().setGroup(group).build();
    return group(call(stub -> stub.describeGroup(request), UnaryCalls.Repeat.READ).getGroup());
  }

  List<GroupReset> reset(
      String group, String topic, List<Integer> partitions, StartPosition to, boolean dryRun) {
    ResetGroupRequest request =
        ResetGroupRequest.newBuilder()
            .setGroup(group)
            .setTopic(topic)
            .addAllPartitions(partitions)
            .setTo(Wire.position(to))
            .setValidateOnly(dryRun)
            .build();
    return call(stub -> stub.resetGroup(request), UnaryCalls.Repeat.IDEMPOTENT)
        .getPartitionsList()
        .stream()
        .map(GroupAdminCalls::moved)
        .toList();
  }

  void delete(String group, boolean dryRun) {
    DeleteGroupRequest request =
        DeleteGroupRequest.newBuilder().setGroup(group).setValidateOnly(dryRun).build();
    var unused =
        call(
            stub -> stub.deleteGroup(request),
            dryRun ? UnaryCalls.Repeat.READ : UnaryCalls.Repeat.ONCE);
  }

  void deleteTopic(String group, String topic, boolean dryRun) {
    DeleteGroupRequest request =
        DeleteGroupRequest.newBuilder()
            .setGroup(group)
            .setTopic(topic)
            .setValidateOnly(dryRun)
            .build();
    var unused = call(stub -> stub.deleteGroup(request), UnaryCalls.Repeat.IDEMPOTENT);
  }

  GroupMemberDescription removeMember(String group, String member, boolean dryRun) {
    var request =
        RemoveGroupMemberRequest.newBuilder()
            .setGroup(group)
            .setMember(member)
            .setValidateOnly(dryRun)
            .build();
    UnaryCalls.Repeat repeat = dryRun ? UnaryCalls.Repeat.READ : UnaryCalls.Repeat.ONCE;
    return member(call(stub -> stub.removeGroupMember(request), repeat).getMember());
  }

  void commit(String group, Map<TopicPartition, Long> offsets) {
    List<OffsetCommitClient.Item> items =
        offsets.entrySet().stream()
            .map(each -> new OffsetCommitClient.Item(each.getKey(), 0, 0, each.getValue(), 0))
            .toList();
    OffsetCommitClient commits = new OffsetCommitClient(group, cluster);
    OffsetCommitClient.await(commits.commit(items, timeout, (item, server, error) -> {}), timeout);
  }

  List<CommittedOffset> committed(String group, String topic) {
    FetchOffsetsRequest request =
        FetchOffsetsRequest.newBuilder().setGroup(group).setTopic(topic).build();
    FetchOffsetsResponse response =
        cluster
            .calls()
            .call(
                GroupConsumerServiceGrpc::newBlockingStub,
                stub -> stub.fetchOffsets(request),
                UnaryCalls.Repeat.READ,
                timeout);
    return response.getOffsetsList().stream().map(GroupAdminCalls::offset).toList();
  }

  private <T> T call(Function<GroupAdminServiceBlockingStub, T> request, UnaryCalls.Repeat repeat) {
    return cluster.calls().call(GroupAdminServiceGrpc::newBlockingStub, request, repeat, timeout);
  }

  private static Assignor assignor(io.flotilla.proto.v1.Assignor assignor) {
    return switch (assignor) {
      case ASSIGNOR_RANGE -> Assignor.RANGE;
      case ASSIGNOR_RACK_AWARE -> Assignor.RACK_AWARE;
      case ASSIGNOR_STICKY, ASSIGNOR_UNSPECIFIED, UNRECOGNIZED -> Assignor.STICKY;
    };
  }

  private static GroupDescription group(ConsumerGroup group) {
    return new GroupDescription(
        group.getName(),
        state(group.getState()),
        group.getGeneration(),
        assignor(group.getAssignor()),
        group.getMemberCount(),
        Instant.ofEpochMilli(group.getCreatedUnixMs()),
        Wire.nodeId(group.getCoordinatorNode()),
        group.getMembersList().stream().map(GroupAdminCalls::member).toList(),
        group.getPartitionsList().stream().map(GroupAdminCalls::partition).toList(),
        group.getChangesList().stream().map(GroupAdminCalls::change).toList(),
        group.getKafkaProtocol(),
        group.getKafkaAssignor(),
        kind(group));
  }

  private static Kind kind(ConsumerGroup group) {
    Kind work = group.getUnordered() ? Kind.UNORDERED_WORK : Kind.WORK;
    return group.getWork() ? work : Kind.CONSUMER;
  }

  private static State state(GroupState state) {
    return switch (state) {
      case GROUP_STATE_EMPTY -> State.EMPTY;
      case GROUP_STATE_STABLE -> State.STABLE;
      case GROUP_STATE_REBALANCING -> State.REBALANCING;
      case GROUP_STATE_UNSPECIFIED, UNRECOGNIZED -> State.UNKNOWN;
    };
  }

  private static GroupMemberDescription member(GroupMember member) {
    return new GroupMemberDescription(
        member.getMemberId(),
        member.getInstanceId(),
        member.getClientId(),
        member.getHost(),
        member.getRack(),
        Wire.nodeId(member.getNode()),
        member.getTopicsList(),
        Instant.ofEpochMilli(member.getJoinedUnixMs()),
        partitions(member.getPartitionsList()),
        partitions(member.getRevokingList()),
        Duration.ofMillis(member.getSessionTimeoutMs()));
  }

  private static List<TopicPartition> partitions(
      List<io.flotilla.proto.v1.TopicPartition> partitions) {
    return partitions.stream()
        .map(each -> new TopicPartition(each.getTopic(), each.getPartition()))
        .toList();
  }

  private static GroupPartitionDescription partition(GroupPartition partition) {
    return new GroupPartitionDescription(
        new TopicPartition(partition.getTopic(), partition.getPartition()),
        partition.getMemberId(),
        partition.hasCommittedOffset() ? (Long) partition.getCommittedOffset() : null,
        partition.hasCommittedOffset() ? Wire.time(partition.getCommittedUnixMs()) : null,
        partition.hasFailure() ? null : progress(partition),
        partition.hasFailure() ? partition.getFailure().getMessage() : null,
        partition.getUnread(),
        partition.hasWork() ? partition.getWork() : null);
  }

  private static Progress progress(GroupPartition partition) {
    long catchUp = partition.getCatchUpMs();
    return new Progress(
        partition.getLogStartOffset(),
        partition.getEndOffset(),
        partition.getLagEvents(),
        Duration.ofMillis(partition.getLagMs()),
        Wire.time(partition.getOldestUnprocessedUnixMs()),
        partition.getConsumedPerSecond(),
        partition.getPublishedPerSecond(),
        partition.hasCatchUpMs() && catchUp >= 0 ? Duration.ofMillis(catchUp) : null,
        partition.getLagEvents() > 0 && partition.hasCatchUpMs() && catchUp < 0);
  }

  private static GroupChange change(io.flotilla.proto.v1.GroupChange change) {
    return new GroupChange(
        change.getGeneration(), Instant.ofEpochMilli(change.getUnixMs()), change.getWhat());
  }

  private static GroupReset moved(ResetPartition moved) {
    return new GroupReset(
        moved.getPartition(),
        moved.hasOldOffset() ? (Long) moved.getOldOffset() : null,
        moved.getNewOffset());
  }

  private static CommittedOffset offset(io.flotilla.proto.v1.CommittedOffset offset) {
    return new CommittedOffset(
        offset.getPartition(),
        offset.hasOffset() ? (Long) offset.getOffset() : null,
        offset.hasOffset() ? Wire.time(offset.getCommittedUnixMs()) : null);
  }
}
