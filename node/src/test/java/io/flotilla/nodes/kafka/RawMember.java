package io.flotilla.nodes.kafka;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** A member of a classic group that a test moves step by step. Its subscription does not parse. */
final class RawMember implements AutoCloseable {
  final RawClient client;
  private final String group;
  String id = "";
  @Nullable String instance;
  int generation = -1;
  int sessionMs = 30_000;

  RawMember(RawClient client, String group) {
    this.client = client;
    this.group = group;
  }

  /** Waits until the coordinator has a leader. */
  static int coordinator(RawClient client, String group) {
    var find = new FindCoordinatorRequestData().setKey(group);
    return await()
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> client.call(3, find, FindCoordinatorResponseData.class).nodeId(),
            node -> node > 0);
  }

  void beginJoin() throws IOException {
    var join = new JoinGroupRequestData().setGroupId(group).setGroupInstanceId(instance);
    join.setProtocolType("consumer").setSessionTimeoutMs(sessionMs).setRebalanceTimeoutMs(30_000);
    join.protocols()
        .add(
            new JoinGroupRequestData.JoinGroupRequestProtocol()
                .setName("own")
                .setMetadata(new byte[] {0, 0, 127}));
    if (id.isEmpty() && instance == null) {
      id = client.call(9, join, JoinGroupResponseData.class).memberId();
    }
    client.send(9, join.setMemberId(id));
  }

  JoinGroupResponseData endJoin() throws IOException {
    JoinGroupResponseData joined = client.receive(JoinGroupResponseData.class);
    id = joined.memberId();
    generation = joined.generationId();
    return joined;
  }

  JoinGroupResponseData join() throws IOException {
    beginJoin();
    return endJoin();
  }

  /** As a leader, it assigns these bytes to itself. */
  SyncGroupResponseData sync(byte... assignment) throws IOException {
    var sync =
        new SyncGroupRequestData().setGroupId(group).setMemberId(id).setGenerationId(generation);
    sync.setProtocolType("consumer").setProtocolName("own");
    sync.assignments()
        .add(
            new SyncGroupRequestData.SyncGroupRequestAssignment()
                .setMemberId(id)
                .setAssignment(assignment));
    return client.call(5, sync, SyncGroupResponseData.class);
  }

  Errors heartbeat() throws IOException {
    var beat =
        new HeartbeatRequestData().setGroupId(group).setMemberId(id).setGenerationId(generation);
    return Errors.forCode(
        client.call(4, beat.setGroupInstanceId(instance), HeartbeatResponseData.class).errorCode());
  }

  /** Joins by the consumer protocol instead, or stays in the group. It releases nothing. */
  ConsumerGroupHeartbeatResponseData consumerHeartbeat(String topic) throws IOException {
    id = id.isEmpty() ? Uuid.randomUuid().toString() : id;
    var beat = new ConsumerGroupHeartbeatRequestData().setGroupId(group).setMemberId(id);
    beat.setMemberEpoch(Math.max(0, generation)).setRebalanceTimeoutMs(30_000);
    beat.setSubscribedTopicNames(List.of(topic));
    var response = client.call(1, beat, ConsumerGroupHeartbeatResponseData.class);
    generation = response.memberEpoch();
    return response;
  }

  Errors commit(int version, String topic, long offset) throws IOException {
    var one =
        new OffsetCommitRequestData.OffsetCommitRequestPartition()
            .setCommittedOffset(offset)
            .setCommittedMetadata(null);
    var commit =
        new OffsetCommitRequestData()
            .setGroupId(group)
            .setMemberId(id)
            .setGenerationIdOrMemberEpoch(generation);
    commit
        .topics()
        .add(
            new OffsetCommitRequestData.OffsetCommitRequestTopic()
                .setName(topic)
                .setPartitions(List.of(one)));
    return Errors.forCode(
        client
            .call(version, commit, OffsetCommitResponseData.class)
            .topics()
            .get(0)
            .partitions()
            .get(0)
            .errorCode());
  }

  Errors leave() throws IOException {
    var leave = new LeaveGroupRequestData().setGroupId(group).setMemberId(id);
    return Errors.forCode(client.call(2, leave, LeaveGroupResponseData.class).errorCode());
  }

  @Override
  public void close() throws IOException {
    client.close();
  }
}
