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
import io.flotilla.client.NodeDescription;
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
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import io.flotilla.proto.v1.AlterTopicRequest;
import io.flotilla.proto.v1.ConsumerServiceGrpc;
import io.flotilla.proto.v1.CreateTopicRequest;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.DeleteTopicRequest;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.DescribeTopicRequest;
import io.flotilla.proto.v1.DescribeTopicResponse;
import io.flotilla.proto.v1.DrainNodesRequest;
import io.flotilla.proto.v1.ListOffsetsRequest;
import io.flotilla.proto.v1.ListOffsetsResponse;
import io.flotilla.proto.v1.ListTopicsRequest;
import io.flotilla.proto.v1.ListTopicsResponse;
import io.flotilla.proto.v1.ListedOffset;
import io.flotilla.proto.v1.MoveLeaderRequest;
import io.flotilla.proto.v1.MoveLeaderResponse;
import io.flotilla.proto.v1.Topic;
import io.flotilla.proto.v1.TrimPartitionRequest;
import io.flotilla.proto.v1.TrimPartitionResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Implements {@link Admin} with unary gRPC calls in the caller's thread. Thread-safe. */
public final class AdminCalls implements Admin {

  private static final int PAGE_SIZE = 1_000;

  private final UnaryCalls unary;
  private final Topology topology;
  private final Duration timeout;
  private final ClusterAdminCalls cluster;
  private final GroupAdminCalls groups;

  public AdminCalls(ClusterConnection connection, Duration timeout) {
    this.unary = connection.calls();
    this.topology = connection.topology();
    this.timeout = timeout;
    this.cluster = new ClusterAdminCalls(unary, timeout);
    this.groups = new GroupAdminCalls(connection, timeout);
  }

  public Duration timeout() {
    return timeout;
  }

  @Override
  public TopicDescription createTopic(NewTopic topic) {
    Arguments.notNull("topic", topic);
    CreateTopicRequest request = TopicWire.request(topic);
    return Wire.topic(
        admin(stub -> stub.createTopic(request), UnaryCalls.Repeat.IDEMPOTENT).getTopic());
  }

  @Override
  public List<TopicResult> createTopics(List<NewTopic> topics) {
    Arguments.notNull("topics", topics);
    CreateTopicsRequest request =
        CreateTopicsRequest.newBuilder()
            .addAllTopics(topics.stream().map(TopicWire::request).toList())
            .build();
    return TopicWire.created(
        topics, admin(stub -> stub.createTopics(request), UnaryCalls.Repeat.IDEMPOTENT));
  }

  @Override
  public List<TopicDescription> listTopics(String prefix, boolean includeSizes) {
    Arguments.notNull("prefix", prefix);
    List<TopicDescription> topics = new ArrayList<>();
    String token = "";
    do {
      ListTopicsRequest request =
          ListTopicsRequest.newBuilder()
              .setPageSize(PAGE_SIZE)
              .setPageToken(token)
              .setPrefix(prefix)
              .setIncludeSizes(includeSizes)
              .build();
      ListTopicsResponse page = admin(stub -> stub.listTopics(request), UnaryCalls.Repeat.READ);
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
            UnaryCalls.Repeat.READ,
            patience);
    topology.learn(response.getTopic());
    return response;
  }

  @Override
  public TopicDescription alterTopic(TopicChange change) {
    Arguments.notNull("change", change);
    AlterTopicRequest request =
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
    return Wire.topic(
        admin(stub -> stub.alterTopic(request), UnaryCalls.Repeat.IDEMPOTENT).getTopic());
  }

  @Override
  public long trimPartition(String topic, int partition, long beforeOffset) {
    return trimPartition(topic, partition, beforeOffset, false).getLogStartOffset();
  }

  @Override
  public TrimPartitionResponse trimPartition(
      String topic, int partition, long beforeOffset, boolean skipBackup) {
    Arguments.notNull("topic", topic);
    TrimPartitionRequest request =
        TrimPartitionRequest.newBuilder()
            .setTopic(topic)
            .setPartition(partition)
            .setBeforeOffset(beforeOffset)
            .setSkipBackup(skipBackup)
            .build();
    return admin(stub -> stub.trimPartition(request), UnaryCalls.Repeat.IDEMPOTENT);
  }

  @Override
  public LeaderMove moveLeader(String topic, int partition, int nodeId, boolean dryRun) {
    Arguments.notNull("topic", topic);
    MoveLeaderRequest request =
        MoveLeaderRequest.newBuilder()
            .setTopic(topic)
            .setPartition(partition)
            .setNodeId(nodeId)
            .setValidateOnly(dryRun)
            .build();
    MoveLeaderResponse moved =
        admin(stub -> stub.moveLeader(request), UnaryCalls.Repeat.IDEMPOTENT);
    return new LeaderMove(moved.getLeads(), moved.getPartitionsList(), moved.getOtherPartitions());
  }

  @Override
  public long deleteTopic(String topic) {
    Arguments.notNull("topic", topic);
    DeleteTopicRequest request = DeleteTopicRequest.newBuilder().setTopic(topic).build();
    long id = admin(stub -> stub.deleteTopic(request), UnaryCalls.Repeat.ONCE).getTopicId();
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
    DeleteTopicsRequest.Builder request = DeleteTopicsRequest.newBuilder();
    topics.forEach(topic -> request.addTopicsBuilder().setTopic(topic).setSkipBackup(skipBackup));
    DeleteTopicsRequest all = request.build();
    List<TopicResult> results =
        TopicWire.deleted(topics, admin(stub -> stub.deleteTopics(all), UnaryCalls.Repeat.ONCE));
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
    return cluster.describe(includeReplicas);
  }

  @Override
  public ClusterRecovery recoverCluster(List<Integer> lostNodes, boolean dryRun) {
    Arguments.notNull("lostNodes", lostNodes);
    return cluster.recover(lostNodes, dryRun);
  }

  @Override
  public NodeDrain drainNodes(List<Integer> nodeIds, boolean dryRun) {
    Arguments.notNull("nodeIds", nodeIds);
    return cluster.drain(
        DrainNodesRequest.newBuilder().addAllNodeIds(nodeIds).setValidateOnly(dryRun));
  }

  @Override
  public NodeDrain drainNodesAbove(int nodeId, boolean dryRun) {
    return cluster.drain(
        DrainNodesRequest.newBuilder().setAboveNodeId(nodeId).setValidateOnly(dryRun));
  }

  @Override
  public NodeDrain cancelDrain(List<Integer> nodeIds) {
    Arguments.notNull("nodeIds", nodeIds);
    return cluster.drain(DrainNodesRequest.newBuilder().addAllNodeIds(nodeIds).setCancel(true));
  }

  @Override
  public void removeNode(int nodeId) {
    cluster.remove(nodeId);
  }

  @Override
  public void markNode(int nodeId, NodeDescription.Mark mark) {
    Arguments.notNull("mark", mark);
    cluster.mark(nodeId, mark);
  }

  @Override
  public List<ReplicaMove> balanceReplicas(boolean dryRun) {
    return cluster.balance(dryRun);
  }

  @Override
  public List<ClusterOperation> listOperations() {
    return cluster.operations();
  }

  @Override
  public void cancelOperation(String id) {
    Arguments.notNull("id", id);
    cluster.cancel(id);
  }

  @Override
  public FeatureLevels upgradeCluster(boolean dryRun) {
    return cluster.upgrade(dryRun);
  }

  @Override
  public PartitionVerification verifyPartition(
      String topic, int partition, Duration within, PartitionVerification.Progress progress) {
    Arguments.notNull("topic", topic);
    Arguments.notNull("within", within);
    Arguments.notNull("progress", progress);
    return cluster.verify(topic, partition, within, progress);
  }

  @Override
  public List<PartitionOffsetInfo> listOffsets(String topic, StartPosition position) {
    Arguments.notNull("topic", topic);
    Arguments.notNull("position", position);
    var request =
        ListOffsetsRequest.newBuilder().setTopic(topic).setPosition(Wire.position(position));
    return listOffsets(request.build(), timeout).stream().map(Wire::offset).toList();
  }

  public List<ListedOffset> listOffsets(ListOffsetsRequest request, Duration within) {
    ListOffsetsResponse reply =
        unary.call(
            ConsumerServiceGrpc::newBlockingStub,
            stub -> stub.listOffsets(request),
            UnaryCalls.Repeat.READ,
            within);
    return reply.getOffsetsList();
  }

  @Override
  public List<GroupDescription> listGroups(String prefix) {
    Arguments.notNull("prefix", prefix);
    return groups.list(prefix);
  }

  @Override
  public GroupDescription describeGroup(String group) {
    Arguments.notNull("group", group);
    return groups.describe(group);
  }

  @Override
  public List<GroupReset> resetGroup(
      String group, String topic, List<Integer> partitions, StartPosition to, boolean dryRun) {
    Arguments.notNull("group", group);
    Arguments.notNull("topic", topic);
    Arguments.notNull("partitions", partitions);
    Arguments.notNull("to", to);
    return groups.reset(group, topic, partitions, to, dryRun);
  }

  @Override
  public void deleteGroup(String group, boolean dryRun) {
    Arguments.notNull("group", group);
    groups.delete(group, dryRun);
  }

  @Override
  public void deleteGroupTopic(String group, String topic, boolean dryRun) {
    Arguments.notNull("group", group);
    Arguments.notNull("topic", topic);
    groups.deleteTopic(group, topic, dryRun);
  }

  @Override
  public GroupMemberDescription removeGroupMember(String group, String member, boolean dryRun) {
    Arguments.notNull("group", group);
    Arguments.notNull("member", member);
    return groups.removeMember(group, member, dryRun);
  }

  @Override
  public void commitOffsets(String group, Map<TopicPartition, Long> offsets) {
    Arguments.notNull("group", group);
    Arguments.notNull("offsets", offsets);
    groups.commit(group, offsets);
  }

  @Override
  public List<CommittedOffset> committedOffsets(String group, String topic) {
    Arguments.notNull("group", group);
    Arguments.notNull("topic", topic);
    return groups.committed(group, topic);
  }

  @Override
  public WorkGroups workGroups() {
    return new WorkGroupCalls(unary, timeout);
  }

  private <T> T admin(Function<AdminServiceBlockingStub, T> request, UnaryCalls.Repeat repeat) {
    return unary.call(AdminServiceGrpc::newBlockingStub, request, repeat, timeout);
  }
}
