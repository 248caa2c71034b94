package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Iterators;
import com.google.common.collect.Multiset;
import com.google.common.collect.Multisets;
import com.google.protobuf.ByteString;
import io.flotilla.cluster.check.History;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.Feature;
import io.flotilla.cluster.harness.Link;
import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.Script;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.workload.Verdict;
import io.flotilla.cluster.workload.Workload;
import io.flotilla.node.core.Seeds;
import io.flotilla.nodes.fixture.Requests;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.v1.DescribeClusterRequest;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.SubscribeResponse;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A node with a bad disk or network gives up its leaderships and readers. No other node does. */
@Tag("long")
@Tag("alone") // Other load would make healthy nodes look slow.
class DegradedNodeTest {
  private static final String TOPIC = "orders";
  private static final String QUIET = "quiet";
  private static final Duration SLOW_SYNC = Duration.ofMillis(500);
  private static final Pattern ELECTED = Pattern.compile("became leader raftGroup=(\\d+)");

  /** What the workload publishes in a second. */
  private static final int RATE = 500;

  private final TestCluster cluster =
      TestCluster.of(3).with(Feature.SLOW_SYNCS).with("raft.balance-hold: 2s");

  @RegisterExtension
  @SuppressWarnings("UnnecessaryMethodReference") // Only this callback: tests start the cluster.
  final AfterTestExecutionCallback report = cluster::afterTestExecution;

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void aHungNodeLeadsNothingButStillServesStubsUntilAnOperatorTrustsItAgain() throws IOException {
    try (Workload workload = start()) {
      int sick = degradeMetadataLeader(workload, node -> cluster.syncs(node).hang(), "disk hangs");
      assertStubsAreServedBy(sick);
      assertThat(health(sick, "flotilla.ready")).isEqualTo(ServingStatus.NOT_SERVING);
      assertThat(health(sick, "")).isEqualTo(ServingStatus.SERVING);

      cluster.heal();
      flotilla(sick % 3 + 1, "node", "mark", "" + sick, "healthy");
      Await.until("it leads again", SOON, () -> cluster.describe(sick).getLeaderCount() > 0);
      flotilla(sick, "node", "mark", "" + sick, "degraded");
      awaitEvicted(sick, "an operator has marked it");
      Verdict.sound(cluster, workload);
    }
  }

  @Test
  @Tag("campaign")
  void aSlowDiskLosesItsLeadershipsAndItsWaitingReadersMove() throws IOException {
    try (Workload workload = start()) {
      Iterator<SubscribeResponse> waiting = subscribe(cluster.awaitMetadataLeader());
      assertThat(waiting.next().getEventsList()).isEmpty();
      int sick =
          degradeMetadataLeader(
              workload, node -> cluster.syncs(node).delayBy(SLOW_SYNC), "disk is slow");
      cluster.syncs(sick).delayBy(Duration.ofMillis(2_500));
      long offset = publish(sick, ByteString.EMPTY);
      awaitEvent(waiting, offset);
      assertThat(endOn(sick)).as("the event came from the leader").isLessThanOrEqualTo(offset);
      finish(workload);
    }
  }

  @Test
  @Tag("campaign")
  void aFrozenFileSystemLosesItsLeaderships() throws IOException {
    cluster.onDisks(512L << 20);
    try (Workload workload = start()) {
      assertStubsAreServedBy(
          degradeMetadataLeader(workload, node -> cluster.disk(node).freeze(), "disk hangs"));
      finish(workload);
    }
  }

  @Test
  @Tag("campaign")
  void aRollingRestartWaitsForAHungNode() throws IOException {
    try (Workload workload = start()) {
      int other =
          degradeMetadataLeader(workload, node -> cluster.syncs(node).hang(), "disk hangs") % 3 + 1;
      Script.Result health =
          Script.in(NodeProcess.home())
              .run(SOON, "./flotilla", "--server", cluster.server(other), "cluster", "health");
      assertThat(health.output()).contains("not healthy");

      var stopped = CompletableFuture.runAsync(() -> cluster.terminate(other));
      Await.until("it stays", SOON, () -> logs().contains("delaying shutdown"));
      workload.awaitAcknowledged(RATE, SOON);

      cluster.ids().forEach(node -> cluster.syncs(node).heal());
      stopped.join();
      cluster.start(other);
      finish(workload);
    }
  }

  @Test
  @Tag("campaign")
  void aLossyLinkLosesItsLeaderships() throws IOException {
    degradeLinks(Link.PERFECT.losing(20));
  }

  @Test
  @Tag("campaign")
  void aThinLinkLosesItsLeaderships() throws IOException {
    degradeLinks(Link.PERFECT.limitedTo(50_000));
  }

  private void degradeLinks(Link link) throws IOException {
    cluster.onNetwork();
    try (Workload workload = start()) {
      degradeMetadataLeader(workload, node -> cluster.network().degrade(node, link), "network");
      finish(workload);
    }
  }

  @Test
  @Tag("campaign")
  void distanceEqualSlownessAndPausesDegradeNobody() throws IOException {
    cluster.onNetwork().start().killAll();
    cluster.network().degrade(3, Link.PERFECT.delayedBy(Duration.ofMillis(75)));
    try (Workload workload = start()) {
      Multiset<String> before = elections();
      cluster.ids().forEach(node -> cluster.syncs(node).delayBy(Duration.ofMillis(200)));
      workload.awaitAcknowledged(12 * RATE, SOON);
      cluster.ids().forEach(node -> cluster.syncs(node).hang());
      assertNobodyIsDegradedFor(Duration.ofSeconds(8));
      cluster.ids().forEach(node -> cluster.syncs(node).heal());
      assertNobodyIsDegradedFor(Duration.ofSeconds(8));
      assertThat(elections()).isEqualTo(before);

      for (int pause = 0; pause < 20; pause++) {
        cluster.pause(1);
        assertNobodyIsDegradedFor(Duration.ofMillis(pause == 0 ? 6_000 : 400));
        cluster.resume(1);
        assertNobodyIsDegradedFor(Duration.ofMillis(100));
      }
      finish(workload);
    }
  }

  @Test
  @Tag("campaign")
  void pipelinedEntriesOnTheirWayToAFarFollowerDoNotKeepALeadershipFromReturning() {
    List<Integer> nodes =
        cluster.onNetwork().start().createTopic(TOPIC, 1).getPartitions(0).getReplicasList();
    int preferred = nodes.get(0);
    cluster.killAll();
    cluster.network().degrade(preferred, Link.PERFECT.delayedBy(Duration.ofMillis(30)));
    cluster.network().degrade(nodes.get(2), Link.PERFECT.delayedBy(Duration.ofMillis(200)));
    cluster.start(preferred);
    cluster.start(nodes.get(1));
    cluster.awaitLeader(TOPIC, 0);
    flotilla(preferred, "node", "mark", "" + preferred, "degraded");
    Await.until("the near node leads", SOON, () -> cluster.leaderOf(TOPIC, 0) == nodes.get(1));
    cluster.start(nodes.get(2));
    cluster.awaitReady();
    try (Workload workload =
        Workload.startDense(cluster.servers(), TOPIC, 1, Seeds.next("DegradedNodeTest"))) {
      workload.awaitAcknowledged(10 * RATE, SOON);

      flotilla(preferred, "node", "mark", "" + preferred, "auto");

      Await.until("the leadership returns", SOON, () -> cluster.leaderOf(TOPIC, 0) == preferred);
      workload.awaitAcknowledged(RATE, SOON);
      Verdict.sound(cluster, workload);
    }
  }

  @Test
  @Tag("campaign")
  void aReplicaThatCatchesUpNeverTellsItsOwnEndAndKeepsItsLeader() {
    List<Integer> nodes =
        cluster.onNetwork().start().createTopic(QUIET, 1).getPartitions(0).getReplicasList();
    int preferred = nodes.get(0);
    flotilla(preferred, "node", "mark", "" + preferred, "degraded");
    awaitEvicted(preferred, "marked");
    int leader = cluster.awaitLeader(QUIET, 0);
    int away = nodes.get(nodes.get(1) == leader ? 2 : 1);
    cluster.kill(away);
    byte[] value = new byte[20_000];
    Seeds.random("DegradedNodeTest").nextBytes(value);
    for (int i = 0; i < 1_000; i++) {
      publish(leader, ByteString.copyFrom(value));
    }
    cluster.network().degrade(away, Link.PERFECT.limitedTo(800_000));
    cluster.start(away);

    var first = FetchRequest.newBuilder().setTopic(QUIET).setMaxBytes(1).build();
    var read =
        Await.value(
            "it serves", SOON, () -> Optional.of(cluster.wire(away).consumer().fetch(first)));
    assertThat(read.getHighWatermark()).isEqualTo(1_000);
    assertThat(endOn(away)).isLessThan(700);

    flotilla(leader, "node", "mark", "" + preferred, "auto");
    Await.until("the leadership returns", SOON, () -> cluster.leaderOf(QUIET, 0) == preferred);
    assertThat(endOn(away)).isGreaterThan(800);
  }

  @Test
  @Tag("campaign")
  void aReplicaThatHearsNoLeaderSendsItsReadersThere() {
    cluster.onNetwork().start().createTopic(QUIET, 1);
    int leader = cluster.awaitLeader(QUIET, 0);
    int deaf = leader % 3 + 1;
    cluster.awaitCaughtUp();
    Iterator<SubscribeResponse> waiting = subscribe(deaf);
    assertThat(waiting.next().getEventsList()).isEmpty();

    cluster.network().closePort(deaf, cluster.node(deaf).raftPort());

    awaitEvent(waiting, publish(leader, ByteString.EMPTY));
    assertThat(endOn(deaf)).isZero();
  }

  private long endOn(int node) {
    var request = DescribeClusterRequest.newBuilder().setIncludeReplicas(true).build();
    return cluster.wire(node).cluster().describeCluster(request).getReplicasList().stream()
        .filter(one -> one.getTopic().equals(QUIET) && one.getNodeId() == node)
        .findFirst()
        .orElseThrow()
        .getHighWatermark();
  }

  /** Starts the nodes, the coordinators and the load, and waits until leaders no longer move. */
  private Workload start() {
    cluster.start().createTopic(TOPIC, 3);
    cluster.createTopic(QUIET, 1);
    long seed = Seeds.next("DegradedNodeTest");
    Workload workload = Workload.startLight(cluster.servers(), TOPIC, seed);
    flotilla(1, "subscribe", TOPIC, "--group", "billing", "--max", "1");
    Await.until(
        "leaders stay",
        SOON,
        () -> {
          Multiset<String> before = elections();
          workload.awaitAcknowledged(3 * RATE, SOON);
          return elections().equals(before);
        });
    return workload;
  }

  private int degradeMetadataLeader(Workload workload, IntConsumer fault, String reason)
      throws IOException {
    int sick = cluster.awaitMetadataLeader();
    Multiset<String> before = elections();
    long began = System.nanoTime();
    fault.accept(sick);
    awaitEvicted(sick, reason);
    long evicted = System.nanoTime();
    int other = sick % 3 + 1;
    assertThat(flotilla(other, "doctor", "--only", "NodeDegraded"))
        .contains("node " + sick + " is degraded");
    flotilla(other, "subscribe", TOPIC, "--group", "billing", "--max", "1");
    long settled = System.nanoTime();
    workload.awaitAcknowledged(4 * RATE, SOON);
    Multiset<String> changes = Multisets.difference(elections(), before);
    System.out.printf(
        "%s: led nothing after %d ms; new leaders %s; slowest publish afterwards %d ms%n",
        reason, (evicted - began) / 1_000_000, changes, slowestMs(workload.history(), settled));
    assertThat(changes.entrySet()).isNotEmpty().allMatch(group -> group.getCount() <= 2);
    return sick;
  }

  private static long slowestMs(History history, long sinceNanos) {
    long now = System.nanoTime();
    return history.writes().stream()
        .filter(write -> write.invokedNanos() > sinceNanos)
        .mapToLong(
            write -> (Math.min(now, write.completedNanos()) - write.invokedNanos()) / 1_000_000)
        .max()
        .orElse(0);
  }

  private void awaitEvicted(int sick, String reason) {
    var request = DescribeClusterRequest.newBuilder().setIncludeReplicas(true).build();
    Await.until(
        "node " + sick + " leads nothing, because: " + reason,
        SOON,
        () -> {
          var seen = cluster.wire(sick % 3 + 1).cluster().describeCluster(request);
          var node = seen.getNodes(sick - 1);
          return node.getDegradedReason().contains(reason)
              && node.getLeaderCount() == 0
              && !List.of(0, sick).contains(seen.getMetadataLeader());
        });
  }

  private void assertNobodyIsDegradedFor(Duration time) {
    assertThat(Await.holds(time, () -> logs().contains("node is degraded"))).isFalse();
  }

  private void assertStubsAreServedBy(int node) {
    for (int partition = 0; partition < 3; partition++) {
      var first =
          FetchRequest.newBuilder().setTopic(TOPIC).setPartition(partition).setMaxBytes(1).build();
      long end = cluster.wire(node % 3 + 1).consumer().fetch(first).getHighWatermark();
      Await.until(
          "node " + node + " tells the current end",
          SOON,
          () -> cluster.wire(node).consumer().fetch(first).getHighWatermark() >= end);
    }
    awaitEvent(subscribe(node), publish(node, ByteString.EMPTY));
  }

  private long publish(int node, ByteString value) {
    var request =
        PublishRequest.newBuilder().setTopic(QUIET).addEvents(Event.newBuilder().setValue(value));
    return cluster.wire(node).producer().publish(request.build()).getPositions(0).getOffset();
  }

  private Iterator<SubscribeResponse> subscribe(int node) {
    var request = Requests.subscribeFromEarliest(QUIET);
    return cluster.wire(node).consumer().withDeadlineAfter(SOON).subscribe(request.build());
  }

  private static void awaitEvent(Iterator<SubscribeResponse> stream, long offset) {
    assertThat(
            Objects.requireNonNull(Iterators.find(stream, one -> one.getEventsCount() > 0))
                .getEvents(0)
                .getOffset())
        .isEqualTo(offset);
  }

  private ServingStatus health(int node, String service) {
    return cluster
        .wire(node)
        .health()
        .check(HealthCheckRequest.newBuilder().setService(service).build())
        .getStatus();
  }

  /** How often each Raft group got a leader, the metadata and the coordinators included. */
  private Multiset<String> elections() throws IOException {
    return HashMultiset.create(ELECTED.matcher(logs()).results().map(one -> one.group(1)).toList());
  }

  private String logs() throws IOException {
    StringBuilder all = new StringBuilder();
    for (int node : cluster.ids().toList()) {
      all.append(Files.readString(cluster.node(node).log()));
    }
    return all.toString();
  }

  private String flotilla(int node, String... words) {
    var command = Stream.concat(Stream.of("--server", cluster.server(node)), Stream.of(words));
    return cluster.flotilla(command.toArray(String[]::new)).succeeded().output();
  }

  private void finish(Workload workload) {
    cluster.heal();
    Verdict.sound(cluster, workload);
  }
}
