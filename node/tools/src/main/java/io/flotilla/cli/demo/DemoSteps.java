package io.flotilla.cli.demo;

import com.google.common.util.concurrent.Uninterruptibles;
import io.flotilla.cli.command.LiveReader;
import io.flotilla.cli.local.Await;
import io.flotilla.cli.local.NodeAddresses;
import io.flotilla.cli.local.NodeProcess;
import io.flotilla.cli.output.Text;
import io.flotilla.client.ClusterDescription;
import io.flotilla.client.Leader;
import io.flotilla.client.NodeDescription;
import io.flotilla.client.Producer;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.ReplicaDescription;
import io.flotilla.client.StartPosition;
import io.flotilla.client.SubscribeOptions;
import io.flotilla.search.OffsetRange;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The steps of the demo, in order. Runs on the command's thread; the publisher and the reader have
 * their own threads. Prints brief progress messages.
 */
final class DemoSteps {

  private static final int EVENTS_PRINTED_PER_STEP = 3;
  private static final Duration ACT = Duration.ofSeconds(3);
  private static final Duration CATCH_UP_LIMIT = Duration.ofMinutes(2);
  private static final Duration LAST_EVENTS_LIMIT = Duration.ofSeconds(30);

  private final DemoCluster demo;
  private final Ledger ledger = new Ledger();
  private final AtomicInteger toPrint = new AtomicInteger();

  DemoSteps(DemoCluster demo) {
    this.demo = demo;
  }

  DemoOutput run() throws Exception {
    try (Producer producer = demo.client.producer();
        LiveReader reader =
            new LiveReader(demo.client.subscribe(fromTheBeginning()), this::received)) {
      try (SteadyPublisher publisher = new SteadyPublisher(producer, ledger)) {
        stream(publisher);
      }
      demo.print("the publisher has stopped; waiting for the last events");
      Await.until(
          "the subscriber has received everything",
          LAST_EVENTS_LIMIT,
          () -> ledger.missing() == 0 || reader.failed());
      reader.requireReading();
    }
    return ledger.result();
  }

  private static SubscribeOptions fromTheBeginning() {
    return SubscribeOptions.builder()
        .topic(DemoEvents.TOPIC)
        .from(StartPosition.earliest())
        .build();
  }

  /** Publishes, kills a leader, continues, restarts the node, and waits until it has caught up. */
  private void stream(SteadyPublisher publisher) throws Exception {
    toPrint.set(EVENTS_PRINTED_PER_STEP);
    demo.print("publishing 200 notifications a second; a subscriber follows:");
    int partition =
        publisher.start().get(DemoCluster.ELECTION_LIMIT.toSeconds(), TimeUnit.SECONDS).partition();
    Uninterruptibles.sleepUninterruptibly(ACT);
    Leader before = demo.leaderOf(partition);
    NodeAddresses victim = demo.folder.node(before.nodeId());
    long acknowledgedBefore = ledger.acknowledgedEvents();
    demo.print(
        "SIGKILL to node "
            + victim.id()
            + ", the leader of partition "
            + partition
            + ", after "
            + Text.count(acknowledgedBefore, "acknowledged event"));
    demo.nodes.process(victim.id()).kill();
    demo.awaitNewLeader(partition, before);
    toPrint.set(EVENTS_PRINTED_PER_STEP);
    Uninterruptibles.sleepUninterruptibly(ACT);
    demo.print(
        "two of three nodes kept running: "
            + Text.count(ledger.acknowledgedEvents() - acknowledgedBefore)
            + " more events acknowledged since the kill");
    demo.nodes.awaitEnded();
    NodeProcess again = demo.nodes.start(victim);
    demo.print(
        "started node " + victim.id() + " again, pid " + again.pid() + "; publishing continues");
    awaitCaughtUp(victim);
    toPrint.set(EVENTS_PRINTED_PER_STEP);
    Uninterruptibles.sleepUninterruptibly(ACT);
    if (publisher.failed() > 0) {
      demo.print("note: " + Text.count(publisher.failed(), "event") + " could not be published");
    }
  }

  private void awaitCaughtUp(NodeAddresses victim) {
    long restarted = System.nanoTime();
    Await.until(
        "node " + victim.id() + " has caught up", CATCH_UP_LIMIT, () -> caughtUp(victim.id()));
    demo.print(
        "node "
            + victim.id()
            + " has caught up on all its replicas after "
            + Text.duration(DemoCluster.since(restarted)));
  }

  /** Whether the node is up, and its replicas have reached the end offsets as of this call. */
  private boolean caughtUp(int node) {
    Map<Integer, Long> ends =
        OffsetRange.offsetsAt(demo.client.admin(), DemoEvents.TOPIC, StartPosition.latest());
    ClusterDescription now = demo.client.admin().describeCluster(true);
    boolean up =
        now.nodes().stream()
            .anyMatch(n -> n.nodeId() == node && n.state() == NodeDescription.State.UP);
    List<ReplicaDescription> replicas =
        now.replicas().stream().filter(replica -> replica.nodeId() == node).toList();
    return up
        && replicas.size() == DemoCluster.PARTITIONS
        && replicas.stream()
            .allMatch(
                replica ->
                    replica.role() != ReplicaDescription.Role.UNKNOWN
                        && replica.highWatermark()
                            >= ends.getOrDefault(replica.partition(), Long.MAX_VALUE));
  }

  /** Records an event of the demo in the ledger, and prints the first ones of each step. */
  private void received(ReceivedEvent event) {
    Long number = DemoEvents.number(event);
    if (number == null) {
      return;
    }
    ledger.received(number, event);
    if (toPrint.get() > 0 && toPrint.getAndDecrement() > 0) {
      demo.print("    " + event + "  " + DemoEvents.format(event));
    }
  }
}
