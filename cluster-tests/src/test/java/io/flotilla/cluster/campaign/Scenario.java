package io.flotilla.cluster.campaign;

import com.google.errorprone.annotations.Immutable;
import io.flotilla.cluster.harness.BucketAgent.Fault;
import io.flotilla.cluster.harness.Deployment;
import io.flotilla.cluster.harness.Feature;
import io.flotilla.cluster.harness.Link;
import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.harness.Volumes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * One round of faults on a cluster. A round ends with every node running, and with the network, the
 * disks and the clocks healed. A scenario repeats as many rounds as fit into its time.
 */
enum Scenario {
  /** The leader of a partition dies, and comes back. */
  KILL_LEADER(
      stage -> {
        int node = stage.killLeader();
        stage.last(stage.about(3, 6));
        stage.start(node);
        stage.calm();
      }),
  /** The leader of the metadata dies, and comes back. */
  KILL_METADATA_LEADER(stage -> stage.killForAWhile(stage.cluster().awaitMetadataLeader())),

  /** The coordinator of a Kafka group dies, and comes back. */
  KILL_COORDINATOR(stage -> stage.killForAWhile(stage.kafkaCoordinator())),

  /** The coordinator of a Kafka group is paused until its members have found the next one. */
  PAUSE_COORDINATOR(
      stage -> {
        stage.pause(stage.kafkaCoordinator(), stage.about(8, 12));
        stage.calm();
      }),

  /** The leader is paused for longer than an election takes, and resumes deposed. */
  PAUSE_LEADER(
      stage -> {
        stage.pause(stage.leader(), stage.about(5, 9));
        stage.calm();
      }),
  /** The leader is isolated from other nodes, but clients reach it. */
  ISOLATE_LEADER(
      stage -> {
        int node = stage.leader();
        stage.hurt("isolate node " + node);
        stage.cluster().isolate(node);
        stage.last(stage.about(5, 12));
        stage.heal();
        stage.calm();
      }),
  /** The leader can receive but not send, or the reverse. */
  ONE_WAY(
      stage -> {
        int node = stage.leader();
        boolean silent = stage.random().nextBoolean();
        stage.hurt((silent ? "nobody hears node " : "nothing reaches node ") + node);
        stage
            .cluster()
            .ids()
            .filter(other -> other != node)
            .forEach(
                other -> stage.cluster().cutOneWay(silent ? node : other, silent ? other : node));
        stage.last(stage.about(5, 12));
        stage.heal();
        stage.calm();
      }),
  /** Each node reaches a different majority, so no two agree on who is reachable. */
  MAJORITIES_RING(
      stage -> {
        int size = stage.cluster().size();
        stage.hurt("each node sees only its neighbours");
        int shift = stage.random().nextInt(size);
        if (size == 3) {
          stage.cluster().network().cut(1 + shift, 1 + (shift + 1) % size);
        } else {
          for (int node = 0; node < size; node++) {
            stage.cluster().network().cut(1 + node, 1 + (node + 2) % size);
          }
        }
        stage.last(stage.about(8, 12));
        stage.heal();
        stage.calm();
      }),
  /** Two of kill, pause and cut at once. */
  MIX(
      stage -> {
        int one = stage.leader();
        int other = stage.otherThan(one);
        stage.hurt("cut node " + one + " from node " + other);
        stage.cluster().network().cut(one, other);
        if (stage.random().nextBoolean()) {
          int third = stage.anyNode();
          stage.hurt("and kill node " + third);
          stage.cluster().kill(third);
          stage.last(stage.about(3, 6));
          stage.cluster().start(third);
        } else {
          int third = stage.anyNode();
          stage.hurt("and pause node " + third);
          stage.cluster().pause(third);
          stage.last(stage.about(3, 6));
          stage.cluster().resume(third);
        }
        stage.last(stage.about(1, 3));
        stage.heal();
        stage.calm();
      }),
  /** All processes die at one moment. */
  KILL_ALL(
      stage -> {
        stage.hurt("kill all nodes");
        stage.cluster().killAll();
        stage.startAll();
        stage.calm();
      }),
  /** One node loses its unsynced data. */
  POWER_LOSS_OF_ONE(
      stage -> {
        int node = stage.leader();
        stage.losePower(List.of(node));
        stage.last(stage.about(1, 4));
        stage.start(node);
        stage.calm();
      }),
  /** All nodes lose their unsynced data. */
  POWER_LOSS_OF_ALL(
      stage -> {
        stage.losePower(stage.cluster().ids().toList());
        stage.startAll();
        stage.calm();
      }),
  /** One node's disk is completely full until space is freed. The node may exit. */
  DISK_FULL(
      stage -> {
        int node = stage.leader();
        stage.hurt("fill the disk of node " + node);
        stage.cluster().fillDisk(node);
        stage.last(stage.about(5, 10));
        stage.heal();
        stage.last(stage.about(4, 6));
        stage.startEnded();
      }),
  /** One node after the other is stopped as for an upgrade. */
  ROLLING_RESTART(
      stage -> {
        for (int node = 1; node <= stage.cluster().size(); node++) {
          stage.stop(node);
          stage.start(node);
          stage.last(stage.about(2, 4));
        }
      }),
  /** One node after the other restarts with an empty disk, as when machines are replaced. */
  DISKS_IN_TURN(
      stage -> {
        for (int node = 1; node <= stage.cluster().size(); node++) {
          stage.stop(node);
          stage.cluster().wipe(node);
          stage.start(node);
        }
        stage.calm();
      }),
  /** Nodes restart on new ports without notice: one after the other, or all at once. */
  ADDRESSES_CHANGED(
      stage -> {
        if (stage.random().nextBoolean()) {
          for (int node = 1; node <= stage.cluster().size(); node++) {
            stage.stop(node);
            stage.move(node);
            stage.start(node);
          }
        } else {
          stage.hurt("kill all nodes");
          stage.cluster().killAll();
          stage.cluster().ids().forEach(stage::move);
          stage.startAll();
        }
        stage.calm();
      }),
  /** Machines that do not belong to the cluster try to join while a node is down. */
  STRANGERS(
      stage -> {
        int missing = stage.killLeader();
        stage.refuseStranger(stage.cluster().size() + 1);
        stage.holdBackTwin(stage.otherThan(missing));
        stage.start(missing);
        stage.calm();
      }),
  /** One node is put back to a snapshot of its disk. The others have all that it acknowledged. */
  SNAPSHOT_RESTORED(
      stage -> {
        int node = stage.leader();
        Path snapshot = stage.snapshot(node);
        stage.awaitProgress();
        stage.last(stage.about(3, 6));
        stage.kill(node);
        stage.last(stage.about(3, 6));
        stage.awaitProgress();
        Volumes.restore(snapshot, stage.cluster().node(node));
        stage.start(node);
        stage.calm();
      }),

  /** A copy of a node runs on other ports, while its original is down for some seconds. */
  CLONE(
      stage -> {
        int node = stage.leader();
        NodeProcess copy = stage.copyOf(node);
        stage.startUntilItLogs(copy, "this folder is a copy");
        stage.kill(node);
        stage.last(stage.about(7, 10));
        stage.start(node);
        copy.kill();
        stage.calm();
      }),

  /** A node of another cluster has the peer id of a node that is down, and calls the others. */
  FOREIGN_NODE(
      stage -> {
        int node = stage.leader();
        NodeProcess foreign = stage.copyOf(node);
        Deployment.done("", "cluster clone foreign --data " + foreign.data());
        stage.kill(node);
        stage.startUntilItLogs(foreign, "belongs to another cluster");
        stage.last(stage.about(7, 10));
        stage.start(node);
        foreign.kill();
        stage.calm();
      }),

  /** The backup's bucket fails in each way in turn. Publishing must not notice. */
  BUCKET_FAULTS(
      stage -> {
        for (Fault fault : Stage.BUCKET_FAULTS) {
          stage.withBucket(
              fault,
              () -> {
                stage.last(stage.about(3, 6));
                stage.awaitProgress();
              });
          stage.last(stage.about(1, 3));
        }
      }),

  /** All nodes are far apart. */
  DELAY(
      stage -> {
        Link far = Link.PERFECT.delayedBy(Duration.ofMillis(30 + stage.random().nextInt(50)));
        stage.cluster().ids().skip(1).forEach(node -> stage.degrade(node, far));
        stage.endureAndHeal();
      }),
  /**
   * A leader's packets take from nothing to 0.6 s, so some round trips outlast an election timeout.
   */
  JITTER(
      stage -> {
        Duration mean = Duration.ofMillis(300);
        stage.degrade(stage.anyLeader(), Link.PERFECT.delayedBy(mean).withJitter(mean));
        stage.endureAndHeal();
      }),
  /** A leader loses 5 to 30 % of its packets to and from other nodes. */
  PACKET_LOSS(
      stage -> {
        stage.degrade(stage.anyLeader(), Link.PERFECT.losing(5 + stage.random().nextInt(26)));
        stage.endureAndHeal();
      }),
  /** A leader's links to other nodes carry 20 to 70 KB/s. */
  THIN_LINKS(
      stage -> {
        int rate = 20_000 + stage.random().nextInt(50_000);
        stage.degrade(stage.anyLeader(), Link.PERFECT.limitedTo(rate));
        stage.endureAndHeal();
      }),
  /** A leader's syncs take 0.2 to 1 s. */
  SLOW_SYNCS(
      stage -> {
        int node = stage.anyLeader();
        Duration delay = Duration.ofMillis(200 + stage.random().nextInt(800));
        stage.hurt("each sync of node " + node + " takes " + delay.toMillis() + " ms");
        stage.cluster().syncs(node).delayBy(delay);
        stage.endureAndHeal();
      }),
  /** A leader's syncs hang, and then complete. */
  HUNG_SYNCS(
      stage -> {
        int node = stage.anyLeader();
        stage.hurt("the syncs of node " + node + " hang");
        stage.cluster().syncs(node).hang();
        stage.endureAndHeal();
      }),
  /** A leader's syncs hang until its power is cut, so they never complete. */
  HUNG_SYNCS_AND_POWER_LOSS(
      stage -> {
        int node = stage.anyLeader();
        stage.hurt("the syncs of node " + node + " hang");
        stage.cluster().syncs(node).hang();
        stage.last(stage.about(5, 15));
        stage.losePower(List.of(node));
        stage.cluster().syncs(node).heal();
        stage.start(node);
        stage.calm();
      }),
  /** All writes of a leader hang. */
  FROZEN_DISK(
      stage -> {
        int node = stage.anyLeader();
        stage.hurt("freeze the disk of node " + node);
        stage.cluster().disk(node).freeze();
        stage.endureAndHeal();
      }),

  /** A node misses more than the logs keep, and copies it. The next four disturb that copy. */
  LONG_OUTAGE(stage -> Outage.play(stage, outage -> {})),
  COPY_RECEIVER_KILLED(stage -> Outage.play(stage, Outage::killReceiver)),
  COPY_POWER_LOSS(stage -> Outage.play(stage, Outage::cutPowerOfReceiver)),
  COPY_SOURCE_KILLED(stage -> Outage.play(stage, Outage::killSource)),
  COPY_LEADER_CHANGED(stage -> Outage.play(stage, Outage::changeLeader)),

  /** A clock is off by hours or days, and a disk is very slow. */
  CLOCKS_AND_SLOW_DISK(
      stage -> {
        int node = stage.anyNode();
        List<Duration> errors =
            List.of(Duration.ofHours(2), Duration.ofHours(-2), Duration.ofDays(10));
        Duration error = errors.get(stage.random().nextInt(errors.size()));
        stage.hurt("the clock of node " + node + " is wrong by " + error);
        stage.cluster().jumpClock(node, error);
        int slow = stage.anyNode();
        stage.hurt("node " + slow + " can write 30 times a second");
        stage.cluster().slowDisk(slow, 30);
        stage.last(stage.about(8, 12));
        stage.heal();
        stage.calm();
      });

  private final Round round;

  /** What happens in one round. */
  @FunctionalInterface
  @Immutable
  private interface Round {
    void on(Stage stage);
  }

  Scenario(Round round) {
    this.round = round;
  }

  /** A cluster, not yet started, on which every scenario can run. */
  static TestCluster cluster(int nodes, long diskBytes) {
    return TestCluster.of(nodes)
        .onNetwork()
        .onDisks(diskBytes)
        .withClocks()
        .withKafka()
        .with(Feature.SLOW_SYNCS)
        .with(Outage.SETTINGS);
  }

  void round(Stage stage) {
    round.on(stage);
  }
}
