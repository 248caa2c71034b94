package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.node.budget.Holding;
import io.flotilla.node.budget.Pool;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Requests that wait do not stop a node whose heap pool is as small as possible: 72 MiB. */
@Tag("long")
class KafkaFullPoolTest {
  private static final MemoryRecords LARGE = Records.batch(List.of("x".repeat(900_000)));

  private final List<RawClient> opened = new ArrayList<>();
  @TempDir Path dir;

  /** The topic "t" has a partition on each node. */
  private KafkaCluster start(int nodes) throws Exception {
    var cluster = new KafkaCluster(nodes, dir, Map.of("FLOTILLA_GRPC_PUBLISH_BYTES_MAX", "8MiB"));
    try (Admin admin = cluster.admin()) {
      admin.createTopics(List.of(new NewTopic("t", nodes, (short) 1))).all().get();
    }
    return cluster;
  }

  @AfterEach
  void disconnect() throws IOException {
    for (RawClient client : opened) {
      client.close();
    }
  }

  private RawClient connect(int port) throws IOException {
    opened.add(new RawClient(port));
    return opened.get(opened.size() - 1);
  }

  /** A request for the partition that a node leads. */
  private static ProduceRequestData produceOn(KafkaCluster cluster, int node) {
    ProduceRequestData request = Records.produce("t", LARGE);
    PartitionProduceData partition = partition(request);
    await()
        .atMost(Duration.ofSeconds(30))
        .until(
            () -> {
              partition.setIndex((partition.index() + 1) % 3);
              try (RawClient client = new RawClient(cluster.port(node))) {
                return isWritten(client.call(12, request, ProduceResponseData.class));
              }
            });
    return request;
  }

  private static PartitionProduceData partition(ProduceRequestData request) {
    return request.topicData().iterator().next().partitionData().get(0);
  }

  private static boolean isWritten(ProduceResponseData response) {
    return Records.only(response).errorCode() == 0;
  }

  @Test
  void nodesThatForwardToEachOtherDoNotWaitForEachOther() throws Exception {
    try (KafkaCluster cluster = start(3)) {
      List<ProduceRequestData> requests = List.of(produceOn(cluster, 2), produceOn(cluster, 1));
      for (int i = 0; i < 2 * 64; i++) { // More than the large requests' part of each pool.
        RawClient client = connect(cluster.singlePort(1 + i % 2));
        byte[] frame = client.frameOf(12, requests.get(i % 2));
        client.write(Arrays.copyOf(frame, frame.length - 1));
      }

      for (RawClient client : opened) {
        client.write(new byte[1]); // Each request ends with an empty list of tagged fields.
      }

      for (RawClient client : opened) {
        assertThat(client.receive(ProduceResponseData.class)).matches(KafkaFullPoolTest::isWritten);
      }
    }
  }

  @Test
  void aBatchStopsWaitingForAFullLeaderAndIsNotOvertaken() throws Exception {
    try (KafkaCluster cluster = start(3)) {
      ProduceRequestData large = produceOn(cluster, 2);
      ProduceRequestData small = large.duplicate();
      partition(small).setRecords(Records.batch(List.of("small")));
      List<Holding> waiting = new ArrayList<>(); // Like requests that wait for node 1.
      do {
        waiting.add(0, cluster.nodes.budget(2).unlimited("anybody", () -> {}).hold(Pool.HEAP));
      } while (waiting.get(0).tryAdd(500_000));
      RawClient client = connect(cluster.singlePort(1));

      client.send(12, large);
      client.send(12, small);

      short error = Records.only(client.receive(ProduceResponseData.class)).errorCode();
      assertThat(Errors.forCode(error).exception()).isInstanceOf(RetriableException.class);
      assertThat(client.isClosedByNode()).isTrue();
      waiting.forEach(Holding::close);
      var again = connect(cluster.singlePort(1)).call(12, large, ProduceResponseData.class);
      assertThat(Records.only(again).baseOffset()).as("after that of produceOn").isEqualTo(1);
    }
  }

  @Test
  void theJoinsOfClientsThatHaveGoneDoNotBlockLargeRequests() throws Exception {
    try (KafkaCluster cluster = start(1);
        RawMember slow = new RawMember(new RawClient(cluster.port(1)), "g")) {
      ProduceRequestData request = produceOn(cluster, 1);
      RawMember.coordinator(slow.client, "g");
      slow.sessionMs = 300_000;
      slow.join();
      slow.sync();
      var join = new JoinGroupRequestData().setGroupId("g").setProtocolType("consumer");
      join.setSessionTimeoutMs(300_000).setRebalanceTimeoutMs(300_000);
      var protocol = new JoinGroupRequestData.JoinGroupRequestProtocol().setName("own");
      join.protocols().add(protocol.setMetadata(new byte[400_000]));
      for (int i = 0; i < 16; i++) { // Together they hold over a quarter of the pool.
        connect(cluster.port(1)).send(3, join);
      }
      await().atMost(Duration.ofSeconds(30)).until(() -> members(slow.client), all -> all == 17);

      for (RawClient gone : opened) {
        gone.shutdownOutput();
        assertThat(gone.isClosedByNode()).isTrue();
      }

      assertThat(slow.client.call(12, request, ProduceResponseData.class))
          .matches(KafkaFullPoolTest::isWritten);
    }
  }

  private static int members(RawClient client) throws IOException {
    var describe = new DescribeGroupsRequestData().setGroups(List.of("g"));
    var group = client.call(6, describe, DescribeGroupsResponseData.class).groups().get(0);
    return group.members().size();
  }

  @Test
  void aFetchSessionOfManyPartitionsGoesOnBesideLargeRequests() throws Exception {
    try (KafkaCluster cluster = start(1);
        Admin admin = cluster.admin()) {
      admin.createTopics(List.of(new NewTopic("wide", 100, (short) 1))).all().get();
      var topic = new FetchRequestData.FetchTopic().setTopic("wide");
      for (int i = 0; i < 100; i++) {
        topic
            .partitions()
            .add(new FetchRequestData.FetchPartition().setPartition(i).setPartitionMaxBytes(1_000));
      }
      RawClient client = connect(cluster.port(1));
      var first = new FetchRequestData().setSessionEpoch(0).setTopics(List.of(topic));
      int session = client.call(12, first, FetchResponseData.class).sessionId();
      List<Holding> waiting = new ArrayList<>();
      do {
        waiting.add(0, cluster.nodes.budget(1).unlimited("anybody", () -> {}).hold(Pool.HEAP));
      } while (waiting.get(0).addOrClose(20_000));

      var next =
          client.call(
              12,
              new FetchRequestData().setSessionId(session).setSessionEpoch(1),
              FetchResponseData.class);

      waiting.forEach(Holding::close);
      assertThat(next.errorCode()).isZero();
      assertThat(next.throttleTimeMs()).isZero();
    }
  }
}
