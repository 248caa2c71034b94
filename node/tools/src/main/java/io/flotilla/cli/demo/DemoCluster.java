package io.flotilla.cli.demo;

import io.flotilla.cli.local.Await;
import io.flotilla.cli.local.ClusterFolder;
import io.flotilla.cli.local.LocalCluster;
import io.flotilla.cli.local.NodeAddresses;
import io.flotilla.cli.local.NodeProcess;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Text;
import io.flotilla.client.ClusterDescription;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Leader;
import io.flotilla.client.NewTopic;
import java.time.Duration;
import java.util.Locale;

/** The three nodes of a demo, with a client and the progress messages. Thread-safe. */
final class DemoCluster {

  static final int PARTITIONS = 3;
  static final Duration ELECTION_LIMIT = Duration.ofSeconds(30);
  private static final int REPLICAS = 3;

  final ClusterFolder folder;
  final LocalCluster nodes;
  final FlotillaClient client;
  private final Printer printer;
  private final long started = System.nanoTime();

  DemoCluster(ClusterFolder folder, LocalCluster nodes, FlotillaClient client, Printer printer) {
    this.folder = folder;
    this.nodes = nodes;
    this.client = client;
    this.printer = printer;
  }

  /** Starts the nodes, and creates the topic. */
  void start() throws Exception {
    startNodes();
    createTopic();
  }

  private void startNodes() throws Exception {
    print("starting three nodes as three processes in " + folder.path());
    for (NodeAddresses place : folder.nodes()) {
      NodeProcess node = nodes.start(place);
      print("  node " + place.id() + ": pid " + node.pid() + ", " + place.address());
    }
    ClusterDescription up = awaitReady();
    print("the cluster is ready; node " + up.metadataLeader() + " leads the metadata");
  }

  private ClusterDescription awaitReady() throws InterruptedException {
    try {
      return nodes.awaitReady(client, folder.nodes());
    } catch (RuntimeException e) {
      nodes.showLogs(printer.terminal());
      throw e;
    }
  }

  private void createTopic() {
    client
        .admin()
        .createTopic(NewTopic.of(DemoEvents.TOPIC, PARTITIONS).withReplicationFactor(REPLICAS));
    print("created topic notifications: 3 partitions, 3 replicas each");
  }

  Leader leaderOf(int partition) {
    Leader leader =
        client.admin().describeTopic(DemoEvents.TOPIC).partitions().get(partition).leader();
    if (leader == null) {
      throw new IllegalStateException("partition " + partition + " has no leader");
    }
    return leader;
  }

  void awaitNewLeader(int partition, Leader before) {
    long killed = System.nanoTime();
    Await.until(
        "partition " + partition + " has another leader",
        ELECTION_LIMIT,
        () -> {
          Leader now =
              client.admin().describeTopic(DemoEvents.TOPIC).partitions().get(partition).leader();
          if (now == null || now.nodeId() == before.nodeId()) {
            return false;
          }
          print(
              "node "
                  + now.nodeId()
                  + " leads partition "
                  + partition
                  + " now, in term "
                  + now.term()
                  + ", seen "
                  + Text.duration(since(killed))
                  + " after the kill");
          return true;
        });
  }

  void print(String text) {
    String line = String.format(Locale.ROOT, "%5.1f s  %s", since(started).toMillis() / 1e3, text);
    if (printer.format().structured()) {
      printer.note(line);
    } else {
      printer.terminal().line(line);
      printer.terminal().flush();
    }
  }

  static Duration since(long nanos) {
    return Duration.ofNanos(System.nanoTime() - nanos);
  }
}
