package io.flotilla.client.internal.admin;

import io.flotilla.client.Admin;
import io.flotilla.client.Backups;
import io.flotilla.client.ClusterDescription;
import io.flotilla.client.ClusterOperation;
import io.flotilla.client.ClusterRecovery;
import io.flotilla.client.CommittedOffset;
import io.flotilla.client.FeatureLevels;
import io.flotilla.client.GroupDescription;
import io.flotilla.client.GroupMemberDescription;
import io.flotilla.client.GroupReset;
import io.flotilla.client.LeaderMove;
import io.flotilla.client.NewTopic;
import io.flotilla.client.NodeDescription.Mark;
import io.flotilla.client.NodeDrain;
import io.flotilla.client.PartitionOffsetInfo;
import io.flotilla.client.PartitionVerification;
import io.flotilla.client.ReplicaMove;
import io.flotilla.client.StartPosition;
import io.flotilla.client.TopicChange;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.TopicResult;
import io.flotilla.client.WorkGroups;
import io.flotilla.client.internal.common.Arguments;
import io.flotilla.client.internal.connection.ClusterConnection;
import io.flotilla.client.internal.connection.Topology;
import io.flotilla.client.internal.connection.UnaryCalls;
import io.flotilla.client.internal.connection.UnaryCalls.Repeat;
import io.flotilla.proto.types.v1.ClusterSettings;
import io.flotilla.proto.v1.AbortTransactionRequest;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import io.flotilla.proto.v1.AlterClusterSettingsRequest;
import io.flotilla.proto.v1.AlterTopicRequest;
import io.flotilla.proto.v1.BalanceReplicasRequest;
import io.flotilla.proto.v1.CancelOperationRequest;
import io.flotilla.proto.v1.ClusterServiceGrpc;
import io.flotilla.proto.v1.ClusterServiceGrpc.ClusterServiceBlockingStub;
import io.flotilla.proto.v1.ConsumerServiceGrpc;
import io.flotilla.proto.v1.CreateTopicRequest;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.DeleteGroupRequest;
import io.flotilla.proto.v1.DeleteTopicRequest;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.DescribeClusterRequest;
import io.flotilla.proto.v1.DescribeClusterSettingsRequest;
import io.flotilla.proto.v1.DescribeGroupRequest;
import io.flotilla.proto.v1.DescribeTopicRequest;
import io.flotilla.proto.v1.DescribeTopicResponse;
import io.flotilla.proto.v1.DrainNodesRequest;
import io.flotilla.proto.v1.DrainNodesResponse;
import io.flotilla.proto.v1.FetchOffsetsRequest;
import io.flotilla.proto.v1.FetchOffsetsResponse;
import io.flotilla.proto.v1.GroupAdminServiceGrpc;
import io.flotilla.proto.v1.GroupAdminServiceGrpc.GroupAdminServiceBlockingStub;
import io.flotilla.proto.v1.GroupConsumerServiceGrpc;
import io.flotilla.proto.v1.ListGroupsRequest;
import io.flotilla.proto.v1.ListGroupsResponse;
import io.flotilla.proto.v1.ListOffsetsRequest;
import io.flotilla.proto.v1.ListOffsetsResponse;
import io.flotilla.proto.v1.ListOperationsRequest;
import io.flotilla.proto.v1.ListTopicsRequest;
import io.flotilla.proto.v1.ListTopicsResponse;
import io.flotilla.proto.v1.ListTransactionsRequest;
import io.flotilla.proto.v1.ListTransactionsResponse;
import io.flotilla.proto.v1.ListedOffset;
import io.flotilla.proto.v1.MarkNodeRequest;
import io.flotilla.proto.v1.MoveLeaderRequest;
import io.flotilla.proto.v1.MoveLeaderResponse;
import io.flotilla.proto.v1.RecoverClusterRequest;
import io.flotilla.proto.v1.RemoveGroupMemberRequest;
import io.flotilla.proto.v1.RemoveNodeRequest;
import io.flotilla.proto.v1.ResetGroupRequest;
import io.flotilla.proto.v1.Topic;
import io.flotilla.proto.v1.TransactionAdminServiceGrpc;
import io.flotilla.proto.v1.TrimPartitionRequest;
import io.flotilla.proto.v1.TrimPartitionResponse;
import io.flotilla.proto.v1.UpgradeClusterRequest;
import io.flotilla.proto.v1.UpgradeClusterResponse;
import io.flotilla.proto.v1.VerifyPartitionRequest;
import io.flotilla.proto.v1.VerifyPartitionResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Implements {@link Admin} with unary gRPC calls in the caller's thread. Thread-safe. */
public final class AdminCalls implements Admin {

  private static final int PAGE_SIZE = 1_000;

  private final UnaryCalls unary;
  private final Topology topology;
  private final Duration timeout;
  private final ClusterConnection connection;

  public AdminCalls(ClusterConnection connection, Duration timeout) {
    this.unary = connection.calls();
    this.topology = connection.topology();
    this.timeout = timeout;
    this.connection = connection;
  }

  public Duration timeout() {
    return timeout;
  }

  @Override
  public TopicDescription createTopic(NewTopic topic) {
    Arguments.notNull("topic", topic);
    CreateTopicRequest request = TopicWire.request(topic);
    return Wire.topic(admin(stub -> stub.createTopic(request), Repeat.IDEMPOTENT).getTopic());
  }

  @Override
  public List<TopicResult> createTopics(List<NewTopic> topics) {
    Arguments.notNull("topics", topics);
    var request =
        CreateTopicsRequest.newBuilder()
            .addAllTopics(topics.stream().map(TopicWire::request).toList())
            .build();
    return TopicWire.created(topics, admin(stub -> stub.createTopics(request), Repeat.IDEMPOTENT));
  }

  @Override
  public List<TopicDescription> listTopics(String prefix, boolean includeSizes) {
    Arguments.notNull("prefix", prefix);
    List<TopicDescription> topics = new ArrayList<>();
    String token = "";
    do {
      var request =
          ListTopicsRequest.newBuilder()
              .setPageSize(PAGE_SIZE)
              .setPageToken(token)
              .setPrefix(prefix)
              .setIncludeSizes(includeSizes)
              .build();
      ListTopicsResponse page = admin(stub -> stub.listTopics(request), Repeat.READ);
      page.getTopicsList().forEach(topic -> topics.add(Wire.topic(topic)));
      token = page.getNextPageToken();
    } while (!token.isEmpty());
    return topics;
  }

  @Override
  public TopicDescription describeTopic(String topic, boolean includeSizes) {
    Arguments.notNull("topic", topic);
    var request = DescribeTopicRequest.newBuilder().setTopic(topic).setIncludeSizes(includeSizes);
    return Wire.topic(describe(request.build(), timeout).getTopic());
  }

  /** Describes a topic and caches the result. */
  public DescribeTopicResponse describe(String name, Duration patience) {
    return describe(DescribeTopicRequest.newBuilder().setTopic(name).build(), patience);
  }

  /** Like {@link #describe}, but also creates the topic if auto-creation is enabled. */
  public Topic describeToPublish(String name, Duration patience) {
    return describe(
            DescribeTopicRequest.newBuilder().setTopic(name).setPublishing(true).build(), patience)
        .getTopic();
  }

  private DescribeTopicResponse describe(DescribeTopicRequest request, Duration patience) {
    DescribeTopicResponse response =
        unary.call(
            AdminServiceGrpc::newBlockingStub,
            stub -> stub.describeTopic(request),
            Repeat.READ,
            patience);
    topology.learn(response.getTopic());
    return response;
  }

  @Override
  public TopicDescription alterTopic(TopicChange change) {
    Arguments.notNull("change", change);
    var request =
        AlterTopicRequest.newBuilder()
            .setTopic(change.topic())
            .setSet(TopicWire.settings(change.set()))
            .addAllResetSettings(
                change.reset().stream()
                    .sorted()
                    .map(name -> TopicWire.field(name).getName())
                    .toList())
            .setPartitions(change.partitions())
            .setReplicationFactor(change.replicationFactor())
            .setValidateOnly(change.validateOnly())
            .setSkipBackup(change.skipBackup())
            .setAllowReorder(change.allowReorder())
            .build();
    Topic altered = admin(stub -> stub.alterTopic(request), Repeat.IDEMPOTENT).getTopic();
    if (change.partitions() > 0 && !change.validateOnly()) {
      topology.learn(altered); // The node that is asked next may not know the new partitions yet.
    }
    return Wire.topic(altered);
  }

  @Override
  public long trimPartition(String topic, int partition, long beforeOffset) {
    return trimPartition(topic, partition, beforeOffset, false).getLogStartOffset();
  }

  @Override
  public TrimPartitionResponse trimPartition(
      String topic, int partition, long beforeOffset, boolean skipBackup) {
    Arguments.notNull("topic", topic);
    var request =
        TrimPartitionRequest.newBuilder()
            .setTopic(topic)
            .setPartition(partition)
            .setBeforeOffset(beforeOffset)
            .setSkipBackup(skipBackup)
            .build();
    return admin(stub -> stub.trimPartition(request), Repeat.IDEMPOTENT);
  }

  @Override
  public LeaderMove moveLeader(String topic, int partition, int nodeId, boolean dryRun) {
    Arguments.notNull("topic", topic);
    var request =
        MoveLeaderRequest.newBuilder()
            .setTopic(topic)
            .setPartition(partition)
            .setNodeId(nodeId)
            .setValidateOnly(dryRun)
            .build();
    MoveLeaderResponse moved = admin(stub -> stub.moveLeader(request), Repeat.IDEMPOTENT);
    return new LeaderMove(moved.getLeads(), moved.getPartitionsList(), moved.getOtherPartitions());
  }

  @Override
  public long deleteTopic(String topic) {
    Arguments.notNull("topic", topic);
    var request = DeleteTopicRequest.newBuilder().setTopic(topic).build();
    long id = admin(stub -> stub.deleteTopic(request), Repeat.ONCE).getTopicId();
    topology.forget(topic);
    return id;
  }

  @Override
  public List<TopicResult> deleteTopics(List<String> topics) {
    return deleteTopics(topics, false);
  }

  @Override
  public List<TopicResult> deleteTopics(List<String> topics, boolean skipBackup) {
    Arguments.notNull("topics", topics);
    var request = DeleteTopicsRequest.newBuilder();
    topics.forEach(topic -> request.addTopicsBuilder().setTopic(topic).setSkipBackup(skipBackup));
    DeleteTopicsRequest all = request.build();
    List<TopicResult> results =
        TopicWire.deleted(topics, admin(stub -> stub.deleteTopics(all), Repeat.ONCE));
    results.stream()
        .filter(one -> one.rejection() == null)
        .forEach(one -> topology.forget(one.name()));
    return results;
  }

  @Override
  public Backups backups() {
    return new BackupCalls(unary, timeout);
  }

  @Override
  public ClusterDescription describeCluster(boolean includeReplicas) {
    var request = DescribeClusterRequest.newBuilder().setIncludeReplicas(includeReplicas).build();
    return Wire.cluster(read(stub -> stub.describeCluster(request)));
  }

  @Override
  public int batchBytesMax() {
    var request = DescribeClusterRequest.getDefaultInstance();
    return read(stub -> stub.describeCluster(request)).getBatchBytesMax();
  }

  @Override
  public ClusterRecovery recoverCluster(List<Integer> lostNodes, boolean dryRun) {
    Arguments.notNull("lostNodes", lostNodes);
    var request =
        RecoverClusterRequest.newBuilder()
            .addAllLostNodes(lostNodes)
            .setValidateOnly(dryRun)
            .build();
    return Wire.recovery(cluster(stub -> stub.recoverCluster(request)));
  }

  @Override
  public NodeDrain drainNodes(List<Integer> nodeIds, boolean dryRun) {
    Arguments.notNull("nodeIds", nodeIds);
    return drain(DrainNodesRequest.newBuilder().addAllNodeIds(nodeIds).setValidateOnly(dryRun));
  }

  @Override
  public NodeDrain drainNodesAbove(int nodeId, boolean dryRun) {
    return drain(DrainNodesRequest.newBuilder().setAboveNodeId(nodeId).setValidateOnly(dryRun));
  }

  @Override
  public NodeDrain cancelDrain(List<Integer> nodeIds) {
    Arguments.notNull("nodeIds", nodeIds);
    return drain(DrainNodesRequest.newBuilder().addAllNodeIds(nodeIds).setCancel(true));
  }

  @Override
  public void removeNode(int nodeId) {
    var request = RemoveNodeRequest.newBuilder().setNodeId(nodeId).build();
    var unused = cluster(stub -> stub.removeNode(request));
  }

  @Override
  public void markNode(int nodeId, Mark mark) {
    Arguments.notNull("mark", mark);
    var request = MarkNodeRequest.newBuilder().setNodeId(nodeId);
    if (!mark.equals(Mark.AUTO)) {
      request.setDegraded(mark == Mark.DEGRADED);
    }
    var unused = cluster(stub -> stub.markNode(request.build()));
  }

  @Override
  public List<ReplicaMove> balanceReplicas(boolean dryRun) {
    var request = BalanceReplicasRequest.newBuilder().setValidateOnly(dryRun).build();
    return cluster(stub -> stub.balanceReplicas(request)).getMovesList().stream()
        .map(move ->
            new ReplicaMove(
                move.getWhat(),
                move.getFromNodesList(),
                move.getToNodesList(),
                move.getUnderWay(),
                move.getObstacle(),
                move.getReplicaBytes()))
        .toList();
  }

  @Override
  public List<ClusterOperation> listOperations() {
    var request = ListOperationsRequest.getDefaultInstance();
    return read(stub -> stub.listOperations(request)).getOperationsList().stream()
        .map(operation ->
            new ClusterOperation(
                operation.getId(),
                operation.getGoal(),
                operation.getRaftGroupCount(),
                operation.getReplicaBytes(),
                operation.getWaiting(),
                operation.getObstacle(),
                Duration.ofMillis(operation.getTimeLeftMs())))
        .toList();
  }

  @Override
  public void cancelOperation(String id) {
    Arguments.notNull("id", id);
    var request = CancelOperationRequest.newBuilder().setId(id).build();
    var unused = cluster(stub -> stub.cancelOperation(request));
  }

  @Override
  public FeatureLevels upgradeCluster(boolean dryRun) {
    var request = UpgradeClusterRequest.newBuilder().setValidateOnly(dryRun).build();
    UpgradeClusterResponse levels = cluster(stub -> stub.upgradeCluster(request));
    return new FeatureLevels(levels.getFeatureLevel(), levels.getKnownFeatureLevel());
  }

  @Override
  public ClusterSettings describeClusterSettings() {
    var request = DescribeClusterSettingsRequest.getDefaultInstance();
    return cluster(stub -> stub.describeClusterSettings(request)).getSettings();
  }

  @Override
  public ClusterSettings alterClusterSettings(ClusterSettings set) {
    Arguments.notNull("set", set);
    var request = AlterClusterSettingsRequest.newBuilder().setSet(set).build();
    return cluster(stub -> stub.alterClusterSettings(request)).getSettings();
  }

  @Override
  public PartitionVerification verifyPartition(
      String topic, int partition, Duration within, PartitionVerification.Progress progress) {
    Arguments.notNull("topic", topic);
    Arguments.notNull("within", within);
    Arguments.notNull("progress", progress);
    var request =
        VerifyPartitionRequest.newBuilder().setTopic(topic).setPartition(partition).build();
    VerifyPartitionResponse result =
        unary.call(
            AdminServiceGrpc::newBlockingStub,
            stub -> last(stub.verifyPartition(request), progress),
            Repeat.IDEMPOTENT,
            within);
    return Wire.verification(topic, partition, result);
  }

  @Override
  public List<PartitionOffsetInfo> listOffsets(String topic, StartPosition position) {
    Arguments.notNull("topic", topic);
    Arguments.notNull("position", position);
    var request =
        ListOffsetsRequest.newBuilder().setTopic(topic).setPosition(Wire.position(position));
    return listOffsets(request.build(), timeout).stream().map(Wire::offset).toList();
  }

  @Override
  public List<PartitionOffsetInfo> listEnds(String topic, Instant time) {
    Arguments.notNull("topic", topic);
    long timeMs = Wire.position(StartPosition.time(time)).getTimeUnixMs();
    var then = Wire.position(StartPosition.latest()).toBuilder().setTimeUnixMs(Math.max(1, timeMs));
    var request = ListOffsetsRequest.newBuilder().setTopic(topic).setPosition(then);
    return listOffsets(request.build(), timeout).stream().map(Wire::offset).toList();
  }

  public List<ListedOffset> listOffsets(ListOffsetsRequest request, Duration within) {
    ListOffsetsResponse reply =
        unary.call(
            ConsumerServiceGrpc::newBlockingStub,
            stub -> stub.listOffsets(request),
            Repeat.READ,
            within);
    return reply.getOffsetsList();
  }

  @Override
  public List<GroupDescription> listGroups(String prefix) {
    Arguments.notNull("prefix", prefix);
    List<GroupDescription> groups = new ArrayList<>();
    String token = "";
    do {
      var request =
          ListGroupsRequest.newBuilder()
              .setPageSize(PAGE_SIZE)
              .setPageToken(token)
              .setPrefix(prefix)
              .build();
      ListGroupsResponse page = groups(stub -> stub.listGroups(request), Repeat.READ);
      page.getGroupsList().forEach(group -> groups.add(GroupWire.group(group)));
      token = page.getNextPageToken();
    } while (!token.isEmpty());
    return groups;
  }

  @Override
  public GroupDescription describeGroup(String group) {
    Arguments.notNull("group", group);
    var request = DescribeGroupRequest.newBuilder().setGroup(group).build();
    return GroupWire.group(groups(stub -> stub.describeGroup(request), Repeat.READ).getGroup());
  }

  @Override
  public List<GroupReset> resetGroup(
      String group, String topic, List<Integer> partitions, StartPosition to, boolean dryRun) {
    Arguments.notNull("group", group);
    Arguments.notNull("topic", topic);
    Arguments.notNull("partitions", partitions);
    Arguments.notNull("to", to);
    var request =
        ResetGroupRequest.newBuilder()
            .setGroup(group)
            .setTopic(topic)
            .addAllPartitions(partitions)
            .setTo(Wire.position(to))
            .setValidateOnly(dryRun)
            .build();
    return groups(stub -> stub.resetGroup(request), Repeat.IDEMPOTENT).getPartitionsList().stream()
        .map(GroupWire::moved)
        .toList();
  }

  @Override
  public void deleteGroup(String group, boolean dryRun) {
    Arguments.notNull("group", group);
    var request = DeleteGroupRequest.newBuilder().setGroup(group).setValidateOnly(dryRun).build();
    var unused = groups(stub -> stub.deleteGroup(request), dryRun ? Repeat.READ : Repeat.ONCE);
  }

  @Override
  public void deleteGroupTopic(String group, String topic, boolean dryRun) {
    Arguments.notNull("group", group);
    Arguments.notNull("topic", topic);
    var request =
        DeleteGroupRequest.newBuilder()
            .setGroup(group)
            .setTopic(topic)
            .setValidateOnly(dryRun)
            .build();
    var unused = groups(stub -> stub.deleteGroup(request), Repeat.IDEMPOTENT);
  }

  @Override
  public GroupMemberDescription removeGroupMember(String group, String member, boolean dryRun) {
    Arguments.notNull("group", group);
    Arguments.notNull("member", member);
    var request =
        RemoveGroupMemberRequest.newBuilder()
            .setGroup(group)
            .setMember(member)
            .setValidateOnly(dryRun)
            .build();
    Repeat repeat = dryRun ? Repeat.READ : Repeat.ONCE;
    return GroupWire.member(groups(stub -> stub.removeGroupMember(request), repeat).getMember());
  }

  @Override
  public void commitOffsets(String group, Map<TopicPartition, Long> offsets) {
    Arguments.notNull("group", group);
    Arguments.notNull("offsets", offsets);
    List<OffsetCommitClient.Item> items =
        offsets.entrySet().stream()
            .map(each -> new OffsetCommitClient.Item(each.getKey(), 0, 0, each.getValue(), 0))
            .toList();
    OffsetCommitClient commits = new OffsetCommitClient(group, connection);
    OffsetCommitClient.await(commits.commit(items, timeout, (item, server, error) -> {}), timeout);
  }

  @Override
  public List<CommittedOffset> committedOffsets(String group, String topic) {
    Arguments.notNull("group", group);
    Arguments.notNull("topic", topic);
    var request = FetchOffsetsRequest.newBuilder().setGroup(group).setTopic(topic).build();
    FetchOffsetsResponse response =
        unary.call(
            GroupConsumerServiceGrpc::newBlockingStub,
            stub -> stub.fetchOffsets(request),
            Repeat.READ,
            timeout);
    return response.getOffsetsList().stream().map(GroupWire::offset).toList();
  }

  @Override
  public ListTransactionsResponse listTransactions(ListTransactionsRequest request) {
    Arguments.notNull("request", request);
    return unary.call(
        TransactionAdminServiceGrpc::newBlockingStub,
        stub -> stub.listTransactions(request),
        Repeat.READ,
        timeout);
  }

  @Override
  public void abortTransaction(String transactionalId, long number) {
    Arguments.notNull("transactionalId", transactionalId);
    var request =
        AbortTransactionRequest.newBuilder().setTransactionalId(transactionalId).setNumber(number);
    var unused =
        unary.call(
            TransactionAdminServiceGrpc::newBlockingStub,
            stub -> stub.abortTransaction(request.build()),
            Repeat.IDEMPOTENT,
            timeout);
  }

  @Override
  public WorkGroups workGroups() {
    return new WorkGroupCalls(unary, timeout);
  }

  private <T> T admin(Function<AdminServiceBlockingStub, T> request, Repeat repeat) {
    return unary.call(AdminServiceGrpc::newBlockingStub, request, repeat, timeout);
  }

  private <T> T groups(Function<GroupAdminServiceBlockingStub, T> request, Repeat repeat) {
    return unary.call(GroupAdminServiceGrpc::newBlockingStub, request, repeat, timeout);
  }

  private static VerifyPartitionResponse last(
      Iterator<VerifyPartitionResponse> responses, PartitionVerification.Progress progress) {
    VerifyPartitionResponse last = VerifyPartitionResponse.getDefaultInstance();
    while (responses.hasNext()) {
      last = responses.next();
      progress.reached(last.getFromOffset(), last.getReachedOffset(), last.getEndOffset());
    }
    return last;
  }

  private <T> T read(Function<ClusterServiceBlockingStub, T> request) {
    return unary.call(ClusterServiceGrpc::newBlockingStub, request, Repeat.READ, timeout);
  }

  /** Makes an idempotent call that changes the cluster. */
  private <T> T cluster(Function<ClusterServiceBlockingStub, T> request) {
    return unary.call(ClusterServiceGrpc::newBlockingStub, request, Repeat.IDEMPOTENT, timeout);
  }

  private NodeDrain drain(DrainNodesRequest.Builder request) {
    DrainNodesResponse left = cluster(stub -> stub.drainNodes(request.build()));
    return new NodeDrain(
        left.getNodeIdsList(),
        left.getRaftGroupCount(),
        left.getReplicaCount(),
        left.getObstaclesList(),
        left.getDraining());
  }
}
