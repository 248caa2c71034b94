package io.flotilla.cluster.campaign;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.FlotillaClient;
import io.flotilla.client.PartitionDescription;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.node.raft.group.RaftGroupIds;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A node misses more of one partition than the others keep in their logs, so it must copy the
 * events. The partition is one whose history is checked. The round fails if no copy takes place, or
 * if it ends before the next fault. Confined to the test's thread.
 */
final class Outage {
  /** Logs that cover the other scenarios' outages but not this one, and a copy of some seconds. */
  static final String SETTINGS =
      """
      batch.max-bytes: 256KiB
      raft.entry-bytes-max: 512KiB
      raft.segment-bytes: 2MiB
      raft.checkpoint-bytes: 4MiB
      raft.log-keep-bytes: 2MiB
      raft.log-keep-bytes-max: 4MiB
      raft.rebuild-bytes-per-second: 1MiB
      """;

  private static final int MISSED_BYTES = 16 << 20;
  private static final Duration COPY_MAX = Duration.ofMinutes(2);

  private final Stage stage;
  private final TestCluster cluster;
  private final PartitionDescription partition;
  private final int away;
  private final List<Integer> peers;
  private int logStart;
  private int source;

  private Outage(Stage stage) {
    this.stage = stage;
    this.cluster = stage.cluster();
    int number = stage.publishLarge(1);
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      partition = client.admin().describeTopic(stage.topic()).partitions().get(number);
    }
    away = partition.replicas().get(stage.random().nextInt(partition.replicas().size()));
    peers = partition.replicas().stream().filter(node -> node != away).toList();
  }

  /** One round, with another fault in the middle of the copy. */
  static void play(Stage stage, Consumer<Outage> duringCopy) {
    Outage outage = new Outage(stage);
    outage.missTooMuch();
    long before = stage.cluster().network().bytesReceived(outage.away);
    outage.startCopy();
    duringCopy.accept(outage);
    Await.until("the copy is complete", COPY_MAX, () -> outage.hasLogged("rebuild is complete"));
    System.out.printf(
        "  node %d missed %d MiB, and has received %.1f MiB in all%n",
        outage.away,
        MISSED_BYTES >> 20,
        (stage.cluster().network().bytesReceived(outage.away) - before) / (double) (1 << 20));
    stage.cluster().awaitReady();
    stage.calm();
  }

  private void missTooMuch() {
    stage.kill(away);
    logStart = log().length();
    var unused = stage.publishLarge(MISSED_BYTES);
    Await.until(
        "the others have purged entries that node " + away + " lacks",
        Campaign.SOON,
        () -> peers.stream().allMatch(peer -> raftLogBytes(peer) < MISSED_BYTES * 3 / 4));
  }

  private void startCopy() {
    stage.launch(away);
    Await.until("a copy begins", COPY_MAX, () -> hasLogged("rebuild is needed"));
    Map<Integer, Long> before =
        peers.stream().collect(Collectors.toMap(peer -> peer, this::sentBy));
    source =
        Await.value(
            "a peer has sent a quarter",
            COPY_MAX,
            () ->
                before.entrySet().stream()
                    .filter(peer -> sentBy(peer.getKey()) - peer.getValue() > MISSED_BYTES / 4)
                    .map(Map.Entry::getKey)
                    .findFirst());
    requireCopying();
  }

  void killReceiver() {
    stage.kill(away);
    requireCopying();
    stage.launch(away);
  }

  void cutPowerOfReceiver() {
    stage.losePower(List.of(away));
    requireCopying();
    stage.launch(away);
  }

  /** The Raft group has no majority until the source is back, or the copy is complete. */
  void killSource() {
    stage.kill(source);
    requireCopying();
    stage.launch(source);
  }

  void changeLeader() {
    int number = partition.partition();
    int leader = cluster.awaitLeader(stage.topic(), number);
    int next = peers.stream().filter(peer -> peer != leader).findFirst().orElseThrow();
    stage.hurt("move the leader of partition " + number + " to node " + next);
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      client.admin().moveLeader(stage.topic(), number, next, false);
    }
    Await.until(
        "node " + next + " leads",
        Campaign.SOON,
        () -> cluster.leaderOf(stage.topic(), number) == next);
    requireCopying();
  }

  private void requireCopying() {
    assertThat(hasLogged("rebuild is complete")).as("void: the copy ended too early").isFalse();
  }

  private long sentBy(int peer) {
    return cluster.network().bytesSent(peer, away);
  }

  private boolean hasLogged(String text) {
    return log().indexOf(text + " raftGroup=" + partition.raftGroup() + " ", logStart) >= 0;
  }

  private String log() {
    try {
      return Files.readString(cluster.node(away).log());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private long raftLogBytes(int node) {
    String name = RaftGroupIds.toRatis(partition.raftGroup()).getUuid().toString();
    Path folder = cluster.node(node).data().resolve("raft/groups/" + name + "/current");
    File[] files = Objects.requireNonNull(folder.toFile().listFiles(), folder.toString());
    return Stream.of(files).mapToLong(File::length).sum();
  }
}
