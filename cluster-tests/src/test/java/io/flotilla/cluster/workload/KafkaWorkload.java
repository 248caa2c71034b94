package io.flotilla.cluster.workload;

import io.flotilla.cluster.check.History;
import io.flotilla.cluster.check.Write;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.apache.kafka.common.TopicPartition;

/**
 * Runs Kafka's Java clients on a topic, and records into the history of its other clients. There
 * are two producers, a reader, a group of each protocol, and a lag monitor. Confined to the test's
 * thread, except for the clients' own threads.
 */
public final class KafkaWorkload implements AutoCloseable {
  /** The producer with default settings. */
  private static final int DEFAULT_WRITER = 30;

  /** The producer with tiny batches, so that several are in flight, and with a short timeout. */
  private static final int HASTY_WRITER = 31;

  /** A producer with fewer acknowledged writes would prove nothing. */
  private static final int ACKNOWLEDGED_MIN = 200;

  /** A member of the consumer protocol that could not leave keeps its partitions for 45 s. */
  private static final Duration SETTLE_MAX = Duration.ofSeconds(60);

  private final History history;
  private final List<KafkaWriter> writers;
  private final KafkaAsker asker;
  private final List<Client> all = new ArrayList<>();

  private KafkaWorkload(
      TestCluster cluster, Target target, boolean allLeave, Random random, History history) {
    this.history = history;
    Map<String, Object> hasty =
        Map.of(
            "batch.size", 100, "linger.ms", 0, "request.timeout.ms", KafkaClients.SHORT_TIMEOUT_MS);
    writers =
        List.of(
            new KafkaWriter(cluster, target, DEFAULT_WRITER, Map.of(), history),
            new KafkaWriter(cluster, target, HASTY_WRITER, hasty, history));
    asker = new KafkaAsker(cluster, target, history);
    all.addAll(writers);
    all.add(asker);
    all.add(new KafkaReader(cluster, target, history));
    for (GroupProtocol protocol : GroupProtocol.values()) {
      boolean leaves = allLeave || protocol == GroupProtocol.CLASSIC;
      all.add(new KafkaMember(cluster, target, protocol, 1, false, random.nextLong(), history));
      all.add(new KafkaMember(cluster, target, protocol, 2, leaves, random.nextLong(), history));
    }
  }

  /**
   * Starts all clients on an existing topic.
   *
   * @param allLeave whether members of the consumer protocol come and go, as classic ones do. That
   *     can delay the end of the run by their session timeout
   */
  public static KafkaWorkload start(
      TestCluster cluster, Target target, boolean allLeave, long seed, History history) {
    KafkaWorkload load = new KafkaWorkload(cluster, target, allLeave, new Random(seed), history);
    load.all.forEach(Client::start);
    return load;
  }

  static List<TopicPartition> partitions(Target target) {
    return IntStream.range(0, target.partitions())
        .mapToObj(one -> new TopicPartition(target.topic(), one))
        .toList();
  }

  static String group(Target target, GroupProtocol protocol) {
    return target.topic() + "-" + protocol.name().toLowerCase(Locale.ROOT);
  }

  /** Whether a Kafka producer made this write. */
  public static boolean wrote(Write write) {
    return write.writer() == HASTY_WRITER || wroteWithDefaults(write);
  }

  /** Whether the Kafka producer with default settings made this write. */
  public static boolean wroteWithDefaults(Write write) {
    return write.writer() == DEFAULT_WRITER;
  }

  /** The acknowledged events of the producer that has fewer. */
  public long acknowledged() {
    return writers.stream().mapToLong(KafkaWriter::acknowledged).min().orElseThrow();
  }

  /** Waits until each producer has this many acknowledged events in total. */
  public void awaitAcknowledged(long total, Duration atMost) {
    await(
        total + " acknowledged events of each Kafka producer",
        atMost,
        () -> acknowledged() >= total);
  }

  /** Waits until both groups have committed in every partition. */
  public void awaitCommits() {
    for (GroupProtocol protocol : GroupProtocol.values()) {
      await(
          "the " + protocol + " group commits in every partition",
          SETTLE_MAX,
          () -> asker.committed(protocol).stream().min(Long::compare).orElse(0L) > 0);
    }
  }

  /** The node that coordinates the group of this protocol. */
  public int coordinator(GroupProtocol protocol) {
    awaitCommits();
    return Await.value(
        "the " + protocol + " group has a coordinator",
        SETTLE_MAX,
        () -> asker.coordinator(protocol));
  }

  /** Stops the producers, and waits for every response. May be called again. */
  public void stopWriting() {
    writers.forEach(Client::stop);
  }

  /** Waits until the reader has all events and both groups have committed them, and stops. */
  public void finish(List<Long> ends) {
    long events = ends.stream().mapToLong(Long::longValue).sum();
    await(
        "the Kafka reader has all " + events + " events",
        SETTLE_MAX,
        () -> history.received(KafkaReader.READER_ID) >= events);
    for (GroupProtocol protocol : GroupProtocol.values()) {
      await(
          "the " + protocol + " group has committed " + ends,
          SETTLE_MAX,
          () -> asker.committed(protocol).equals(ends));
    }
    all.forEach(Client::askToStop);
    all.forEach(Client::stop);
    if (acknowledged() < ACKNOWLEDGED_MIN) {
      throw new AssertionError("void: a Kafka producer has only " + acknowledged() + " events");
    }
  }

  private void await(String what, Duration atMost, BooleanSupplier condition) {
    Await.until(
        what, atMost, () -> all.stream().anyMatch(Client::hasFailed) || condition.getAsBoolean());
    all.forEach(Client::requireWell);
  }

  @Override
  public void close() {
    all.forEach(Client::close);
  }
}
