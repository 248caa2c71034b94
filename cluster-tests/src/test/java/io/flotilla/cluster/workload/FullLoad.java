package io.flotilla.cluster.workload;

import io.flotilla.cluster.check.Fact;
import io.flotilla.cluster.check.History;
import io.flotilla.cluster.check.Write;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.FetchOffsetsRequest;
import io.flotilla.proto.v1.ListOffsetsRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs all kinds of clients concurrently, at a rate that two cores can handle. Writers use the Java
 * client and generated stubs. Readers read all partitions or single ones. A group has members that
 * crash and return as zombies. There is also an administrator, and a client per node that polls
 * values which must not decrease. Kafka's clients take part if the nodes have a port for them. One
 * history records everything. Confined to the test's thread, except for the clients' own threads.
 */
public final class FullLoad implements AutoCloseable {
  private static final int CLIENT_WRITERS = 2;
  private static final int STUB_WRITER = 10;
  private static final int PLAIN_WRITER = 20;
  private static final int MEMBERS = 3;
  private static final Duration SETTLE_MAX = Duration.ofSeconds(60);

  private final TestCluster cluster;
  private final Target target;
  private final String group;
  private final Workload workload;
  private final List<PartitionFollower> followers = new ArrayList<>();
  private final List<GroupMember> members = new ArrayList<>();
  private final List<Client> others = new ArrayList<>();
  private final TopicAdmin admin;
  private final Optional<KafkaWorkload> kafka;

  private FullLoad(TestCluster cluster, Target target, Random random) {
    this.cluster = cluster;
    this.target = target;
    this.group = target.topic() + "-group";
    this.workload =
        Workload.start(
            cluster.login()::client,
            target.topic(),
            CLIENT_WRITERS,
            Duration.ofMillis(target.pauseMillis()),
            random.nextLong());
    History history = workload.history();
    for (int i = 0; i < 2; i++) {
      others.add(stubWriter(STUB_WRITER + i, true, random));
      others.add(stubWriter(PLAIN_WRITER + i, false, random));
    }
    for (int partition = 0; partition < target.partitions(); partition++) {
      followers.add(new PartitionFollower(cluster, target, partition, random.nextLong(), history));
    }
    for (int number = 1; number <= MEMBERS; number++) {
      members.add(new GroupMember(cluster, target, group, number, random.nextLong(), history));
    }
    cluster.ids().forEach(node -> ask(node, random));
    admin = new TopicAdmin(cluster, target, random.nextLong(), history);
    kafka =
        cluster.hasKafka()
            ? Optional.of(KafkaWorkload.start(cluster, target, true, random.nextLong(), history))
            : Optional.empty();
  }

  private void ask(int node, Random random) {
    for (int partition = 0; partition < target.partitions(); partition++) {
      for (Asker.Question question : Asker.Question.values()) {
        others.add(
            new Asker(
                cluster, question, target, group, node, partition, random.nextLong(), history()));
      }
    }
  }

  private StubWriter stubWriter(int id, boolean idempotent, Random random) {
    return new StubWriter(cluster, target, id, idempotent, random.nextLong(), workload.history());
  }

  /** Starts all clients on an existing topic. */
  public static FullLoad start(TestCluster cluster, Target target, long seed) {
    FullLoad load = new FullLoad(cluster, target, new Random(seed));
    load.followers.forEach(Client::start);
    load.members.forEach(Client::start);
    load.others.forEach(Client::start);
    load.admin.start();
    return load;
  }

  /**
   * Waits until this many more events of the Java client, and half as many of each Kafka producer,
   * have been acknowledged.
   */
  public void awaitAcknowledged(int more, Duration atMost) {
    long total = kafka.map(KafkaWorkload::acknowledged).orElse(0L) + more / 2;
    workload.awaitAcknowledged(more, atMost);
    kafka.ifPresent(load -> load.awaitAcknowledged(total, atMost));
    requireWell();
  }

  /** See {@link Workload#publishLarge}. */
  public int publishLarge(int bytes) {
    return workload.publishLarge(bytes);
  }

  /** Kafka's clients, if they take part. */
  public Optional<KafkaWorkload> kafka() {
    return kafka;
  }

  /** What is recorded so far. */
  public History history() {
    return workload.history();
  }

  /** The writes of the Java client so far. */
  public List<Write> clientWrites() {
    return history().writes().stream()
        .filter(write -> write.writer() >= 1 && write.writer() <= CLIENT_WRITERS)
        .toList();
  }

  /** Notes a fault. */
  public void fault(String what) {
    System.out.println("  " + what);
    history().saw(new Fact.Fault(what, System.nanoTime()));
  }

  private void requireWell() {
    followers.forEach(Client::requireWell);
    members.forEach(Client::requireWell);
    others.forEach(Client::requireWell);
    admin.requireWell();
  }

  /**
   * Ends the load in a healed cluster: waits for every answer, until the readers have everything
   * and the group has processed it; records what every replica holds and every node knows.
   */
  public void finish() {
    stopWriting();
    workload.finish();
    admin.stop();
    admin.settle();
    cluster.awaitCaughtUp();
    List<Long> ends = ends(cluster, target.topic());
    Await.until(
        "the followers have everything",
        SETTLE_MAX,
        () -> followers.stream().map(PartitionFollower::next).toList().equals(ends));
    requireWell();
    Await.until("the group has processed everything", SETTLE_MAX, () -> committed().equals(ends));
    kafka.ifPresent(load -> load.finish(ends));
    members.forEach(Client::stop);
    followers.forEach(Client::stop);
    dump();
  }

  /**
   * Records every replica's contents when the load cannot be finished. Events written after a
   * replica was read would appear to be missing from it.
   */
  public void breakOff() {
    for (Client client : others) {
      try {
        client.stop();
      } catch (AssertionError e) { // Without the dump, all events would be reported as lost.
        System.out.println("  " + e.getMessage());
      }
    }
    stopWorkloads();
    dump();
  }

  /** Stops all writers of the topic. May be called again. */
  public void stopWriting() {
    others.forEach(Client::stop);
    stopWorkloads();
  }

  private void stopWorkloads() {
    workload.stopWriting();
    kafka.ifPresent(KafkaWorkload::stopWriting);
  }

  /** As soon as all replicas are equal. */
  private void dump() {
    cluster.awaitCaughtUp();
    ReplicaDump.record(cluster.anyWire(), cluster::wire, target.topic(), history());
  }

  /** Where the partitions of a topic end. */
  public static List<Long> ends(TestCluster cluster, String topic) {
    return Await.value(
        "where the partitions end",
        SETTLE_MAX,
        () ->
            Optional.of(
                cluster
                    .anyWire()
                    .consumer()
                    .listOffsets(
                        ListOffsetsRequest.newBuilder()
                            .setTopic(topic)
                            .setPosition(Position.newBuilder().setKind(StartFrom.START_FROM_LATEST))
                            .build())
                    .getOffsetsList()
                    .stream()
                    .map(offset -> offset.getOffset())
                    .collect(Collectors.toList())));
  }

  private List<Long> committed() {
    return cluster
        .anyWire()
        .offsets()
        .fetchOffsets(
            FetchOffsetsRequest.newBuilder()
                .setGroup(group)
                .setTopic(target.topic())
                .addAllPartitions(IntStream.range(0, target.partitions()).boxed().toList())
                .build())
        .getOffsetsList()
        .stream()
        .map(offset -> offset.getOffset())
        .collect(Collectors.toList());
  }

  @Override
  public void close() {
    workload.close();
    followers.forEach(Client::close);
    members.forEach(Client::close);
    others.forEach(Client::close);
    admin.close();
    kafka.ifPresent(KafkaWorkload::close);
  }
}
