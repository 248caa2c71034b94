package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupConsumer;
import io.flotilla.client.GroupOptions;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.workload.Verdict;
import io.flotilla.cluster.workload.Workload;
import io.flotilla.node.config.FreePorts;
import io.flotilla.node.core.Seeds;
import io.flotilla.node.store.Folders;
import io.flotilla.nodes.fixture.Http;
import io.flotilla.nodes.fixture.Readers;
import io.flotilla.nodes.fixture.Requests;
import io.flotilla.proto.v1.DeleteTopicRequest;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.Topic;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A single node is a complete cluster for development, and keeps its guarantees. */
@Tag("long")
class SingleNodeTest {
  private static final int SOME = 500;

  private static final int HTTP_PORT = FreePorts.take();

  @RegisterExtension
  static final TestCluster cluster =
      TestCluster.of(1).with("http: {port: %d}".formatted(HTTP_PORT));

  /** A single node leads at once, some groups even before its start is complete. */
  @Test
  void eventsAndConsumerGroupsSurviveKillsAndNativeLibrariesDoNotAccumulate() throws IOException {
    cluster.createTopic("grouped", 50);
    readOneInAGroup();
    Topic topic = cluster.createTopic("orders", 3);
    assertThat(topic.getReplicationFactor()).isEqualTo(1);
    long seed = Seeds.next("SingleNodeTest");
    try (Workload workload = Workload.start(cluster.servers(), "orders", 2, seed)) {
      workload.awaitAcknowledged(SOME, SOON);

      cluster.restart(1);
      cluster.restart(1);
      cluster.awaitReady();

      workload.awaitAcknowledged(SOME, SOON);
      Verdict.sound(cluster, workload);
    }
    readOneInAGroup();

    Path unpacked = cluster.node(1).data().resolve("native");
    assertThat(Files.readAllLines(Path.of("/proc/" + cluster.node(1).pid() + "/maps")))
        .filteredOn(mapped -> mapped.contains("librocksdb"))
        .isNotEmpty()
        .allMatch(mapped -> mapped.contains(unpacked.toString()));
    assertThat(unpacked.toFile().list((in, name) -> name.startsWith("librocksdb"))).hasSize(1);
  }

  private static void readOneInAGroup() {
    publish("grouped", 0);
    GroupOptions options = Readers.groupFromEarliest("restarted", "grouped").build();
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers());
        GroupConsumer member = client.join(options)) {
      Await.until("an event comes", SOON, () -> !member.poll(Duration.ofSeconds(1)).isEmpty());
      member.commit();
    }
  }

  /** Its groups' logs are deleted on purpose. A kill reverts the store to its last flush. */
  @Test
  void deletedTopicsAreNotMistakenForDamageAtStart() {
    Path groups = cluster.node(1).data().resolve("raft/groups");
    Deque<Integer> groupsBefore = new ArrayDeque<>();
    for (String topic : List.of("killed", "stopped")) {
      int before = Folders.list(groups).size();
      groupsBefore.push(before);
      var created =
          cluster
              .wire(1)
              .admin()
              .createTopic(Requests.createTopic(topic, 2).setOwnRaftGroups(true).build());
      assertThat(created.getReady()).isTrue();
      assertThat(Folders.list(groups)).hasSizeGreaterThan(before);
      publish(topic, 0);
      publish(topic, 1);
    }
    cluster.terminate(1); // It flushes.
    cluster.start(1);
    cluster.awaitReady();

    for (String topic : List.of("stopped", "killed")) {
      var unused =
          cluster
              .wire(1)
              .admin()
              .deleteTopic(DeleteTopicRequest.newBuilder().setTopic(topic).build());
      int before = groupsBefore.pop();
      Await.until("the groups' logs are gone", SOON, () -> Folders.list(groups).size() == before);

      if (topic.equals("stopped")) {
        cluster.terminate(1);
      } else {
        cluster.kill(1);
      }

      cluster.start(1);
      cluster.awaitReady();
      assertThat(cluster.replicas()).noneMatch(replica -> replica.getTopic().equals(topic));
    }
  }

  private static void publish(String topic, int partition) {
    PublishRequest request = Requests.publish(topic, partition, "x");
    assertThat(cluster.wire(1).producer().publish(request).getPositionsCount()).isEqualTo(1);
  }

  @Test
  void singleNodeExportsPrometheusMetrics() throws Exception {
    cluster.createTopic("measured", 2);
    cluster.awaitLeader("measured", 1);

    assertThat(get("/ready")).isEqualTo("ready\n");
    assertThat(get("/metrics").lines())
        .contains("flotilla_replicas_damaged{node=\"1\"} 0.0")
        .contains("flotilla_scrub_damaged_replicas_total{node=\"1\"} 0.0")
        .anyMatch(line -> line.matches("flotilla_replicas_leading\\{node=\"1\"} [1-9].*"))
        .anyMatch(line -> line.matches("flotilla_disk_free_bytes\\{node=\"1\"} [1-9].*"))
        .anyMatch(line -> line.matches("flotilla_log_sync_seconds_count\\{node=\"1\"} [1-9].*"));
  }

  private static String get(String path) throws Exception {
    HttpResponse<String> response = Http.get(HTTP_PORT, path);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return response.body();
  }
}
