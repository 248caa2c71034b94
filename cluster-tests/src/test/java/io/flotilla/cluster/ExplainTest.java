package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static java.util.concurrent.CompletableFuture.supplyAsync;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.Script;
import io.flotilla.cluster.harness.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * {@code flotilla explain} and {@code cluster health} name the faults injected into a cluster, and
 * state clearly when there are none.
 */
@Tag("long")
class ExplainTest {
  /** A proxy that does not exist. Nodes and their clients must not use it. */
  private static final List<String> PROXY =
      List.of("-Dhttps.proxyHost=127.0.0.1", "-Dhttps.proxyPort=9", "-Dhttp.nonProxyHosts=nowhere");

  @RegisterExtension static final TestCluster cluster = TestCluster.of(3).withJava(PROXY);

  @TempDir Path folder;

  private static Script.Result flotilla(String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.addAll(List.of("--server", cluster.server(1)));
    return cluster.flotilla(all.toArray(String[]::new));
  }

  @BeforeEach
  void everythingIsWhole() {
    cluster.ids().filter(node -> !cluster.node(node).isRunning()).forEach(cluster::start);
    cluster.awaitReady();
    cluster.awaitCaughtUp();
  }

  /** Use case: publish while a majority of the nodes is down. */
  @Test
  void theDoctorNamesTheNodesThatWereKilled() throws IOException {
    cluster.createTopic("orders", 1);
    cluster.awaitReady();
    cluster.awaitCaughtUp();
    awaitDiagnosis(0, "orders-0 can be written to: node ", "all 3 replicas answer");
    assertThat(flotilla("cluster", "health", "--wait").exitCode()).isZero();

    cluster.kill(2);
    cluster.kill(3);
    awaitDiagnosis(
        1,
        "orders-0 cannot be written to: 1 of its 3 replicas answers, but a leader needs 2",
        "has no leader",
        "node 2 at ",
        "node 3 at ",
        "start it on the same folder");
    long began = System.nanoTime();
    var publishing = supplyAsync(() -> flotilla("publish", "orders", "--value", "a"));
    var took = publishing.thenApply(_ -> Duration.ofNanos(System.nanoTime() - began));
    JsonNode json =
        JsonMapper.shared()
            .readTree(flotilla("doctor", "--partition", "orders-0", "-o", "json").output());
    assertThat(json.get("result").asString()).isEqualTo("fail");
    assertThat(json.get("partition").get("writable").asBoolean()).isFalse();
    for (JsonNode replica : json.get("partition").get("replicas")) {
      assertThat(replica.get("silent_ms").isNull())
          .as(replica.toString())
          .isEqualTo(replica.get("node").asInt() == 1);
    }

    Script.Result unhealthy = flotilla("cluster", "health");
    assertThat(unhealthy.exitCode()).as(unhealthy.output()).isEqualTo(1);
    assertThat(unhealthy.output())
        .contains("not healthy: ", "node 2 at ", "(NodeDown)", "(PartitionsLeaderless)");
    Script.Result late = flotilla("cluster", "health", "--wait", "--timeout", "3s");
    assertThat(late.exitCode()).as(late.output()).isEqualTo(1);
    assertThat(late.output()).contains("waiting: not healthy: ");

    Script.Result published = publishing.join();
    assertThat(published.exitCode()).as(published.output()).isEqualTo(4);
    assertThat(published.output())
        .contains("waiting for an acknowledgement, 10.0 s at most (--timeout)")
        .contains("these nodes do not answer: 2, 3", "flotilla doctor");
    assertThat(took.join()).isLessThan(Duration.ofSeconds(30));

    cluster.start(2);
    cluster.start(3);
    cluster.awaitReady();
    Script.Result again = flotilla("cluster", "health", "--wait", "--timeout", "50s").succeeded();
    assertThat(again.output()).contains("healthy: all 3 nodes answer");
    awaitDiagnosis(0, "orders-0 can be written to");
  }

  /** Leadership moves to the preferred node, and a node notices each dead peer in its own time. */
  private static void awaitDiagnosis(int exitCode, String... phrases) {
    Await.until(
        "the doctor says " + List.of(phrases),
        SOON,
        () -> {
          Script.Result result = flotilla("doctor", "--partition", "orders-0");
          return result.exitCode() == exitCode
              && Stream.of(phrases).allMatch(result.output()::contains);
        });
  }

  @Test
  void explainGroupSaysThatNobodyReads() throws IOException {
    cluster.createTopic("bills", 1);
    Path lines = folder.resolve("lines");
    Files.writeString(lines, "a\nb\nc\n");
    assertThat(flotilla("publish", "bills", lines.toString()).exitCode()).isZero();
    flotilla("subscribe", "bills", "--group", "billing", "--from", "earliest", "--max", "3")
        .succeeded();
    Script.Result well = flotilla("explain", "group", "billing").succeeded();
    assertThat(well.output()).startsWith("billing has no members").doesNotContain("because");

    assertThat(flotilla("publish", "bills", lines.toString()).exitCode()).isZero();
    Script.Result ill = flotilla("explain", "group", "billing");
    assertThat(ill.exitCode()).as(ill.output()).isEqualTo(1);
    assertThat(ill.output())
        .startsWith("billing has no members; 3 events wait, the oldest for ")
        .contains("bills-0: the group has no members; 3 events wait for ")
        .contains("flotilla subscribe bills --group billing");
    JsonNode json =
        JsonMapper.shared()
            .readTree(flotilla("explain", "group", "billing", "-o", "json").output());
    assertThat(json.get("partitions").get(0).get("standing").asString()).isEqualTo("no_members");

    Script.Result unknown = flotilla("explain", "group", "nobody");
    assertThat(unknown.exitCode()).isEqualTo(1);
    assertThat(unknown.output()).contains("(GROUP_NOT_FOUND)", "flotilla group list");
  }
}
