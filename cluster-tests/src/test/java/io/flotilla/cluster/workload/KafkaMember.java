package io.flotilla.cluster.workload;

import com.google.common.base.Stopwatch;
import io.flotilla.cluster.check.Fact;
import io.flotilla.cluster.check.History;
import io.flotilla.cluster.check.Violation.Invariant;
import io.flotilla.cluster.harness.TestCluster;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;

/**
 * Runs one member of a Kafka group after the other. Each commits what it has polled, and may leave
 * after a few seconds. Its poll must never throw.
 */
final class KafkaMember extends Client {
  private static final long PAUSE_MS = 200;
  private static final int LIFE_MS_MIN = 4_000;
  private static final int LIFE_MS_MAX = 15_000;
  private static final Duration CALL_MAX = Duration.ofSeconds(5);

  private final String servers;
  private final String topic;
  private final GroupProtocol protocol;
  private final String group;
  private final String name;
  private final boolean leaves;
  private final History history;
  private int lives;

  KafkaMember(
      TestCluster cluster,
      Target target,
      GroupProtocol protocol,
      int number,
      boolean leaves,
      long seed,
      History history) {
    super(cluster, KafkaWorkload.group(target, protocol) + "-" + number, seed, 0);
    this.servers = cluster.kafkaServers();
    this.topic = target.topic();
    this.protocol = protocol;
    this.group = KafkaWorkload.group(target, protocol);
    this.name = group + "-" + number;
    this.leaves = leaves;
    this.history = history;
  }

  @Override
  void step() {
    int lastsMs = LIFE_MS_MIN + random.nextInt(LIFE_MS_MAX - LIFE_MS_MIN);
    Life life = new Life(name + "." + ++lives);
    try {
      life.consumer.subscribe(List.of(topic), life);
      while (!pause(PAUSE_MS) && !(leaves && life.working.elapsed().toMillis() > lastsMs)) {
        life.commit();
        life.consumer.poll(Duration.ofMillis(PAUSE_MS)).forEach(life::delivered);
      }
    } finally {
      life.consumer.close(CloseOptions.timeout(CALL_MAX));
    }
  }

  private Map<String, Object> settings(String member) {
    Map<String, Object> settings = new HashMap<>();
    settings.put("client.id", member);
    settings.put("group.id", group);
    settings.put("group.protocol", protocol.name());
    settings.put("enable.auto.commit", false);
    settings.put("auto.offset.reset", "earliest");
    settings.put("max.poll.records", Integer.MAX_VALUE); // It pauses after each poll.
    settings.put("request.timeout.ms", KafkaClients.SHORT_TIMEOUT_MS);
    if (protocol == GroupProtocol.CLASSIC) {
      settings.put("session.timeout.ms", 6_000);
      settings.put("heartbeat.interval.ms", 500);
    }
    return settings;
  }

  /** One consumer. */
  private final class Life implements ConsumerRebalanceListener {
    private final String member;
    private final KafkaConsumer<String, String> consumer;
    private final Map<TopicPartition, Long> generations = new HashMap<>();
    private final Map<TopicPartition, Long> positions = new HashMap<>();
    private final Map<TopicPartition, OffsetAndMetadata> uncommitted = new HashMap<>();

    /** Runs from its first record on, so that a slow rebalance is not interrupted again. */
    private final Stopwatch working = Stopwatch.createUnstarted();

    Life(String member) {
      this.member = member;
      this.consumer = KafkaClients.consumer(servers, settings(member));
    }

    /** With KIP-848 a partition can have two owners in one epoch, so the time orders them. */
    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
      long generation =
          protocol == GroupProtocol.CLASSIC
              ? consumer.groupMetadata().generationId()
              : System.nanoTime();
      partitions.forEach(partition -> generations.put(partition, generation));
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
      for (TopicPartition partition : partitions) {
        generations.remove(partition);
        positions.remove(partition);
        uncommitted.remove(partition);
      }
    }

    /** The first record of a partition shows where its new owner has started. */
    void delivered(ConsumerRecord<String, String> read) {
      TopicPartition partition = new TopicPartition(topic, read.partition());
      long now = System.nanoTime();
      if (!working.isRunning()) {
        working.start();
      }
      Long expected = positions.put(partition, read.offset() + 1);
      if (expected == null) {
        history.saw(
            new Fact.Assigned(
                group, member, read.partition(), generation(partition), read.offset(), now));
      } else if (expected != read.offset()) {
        String what = "%s got %s@%d, not %d".formatted(member, partition, read.offset(), expected);
        history.saw(new Fact.Tried(Invariant.READER_ORDER, what, true, now));
      }
      history.saw(new Fact.Delivered(group, member, read.partition(), read.offset(), now));
      uncommitted.put(partition, new OffsetAndMetadata(read.offset() + 1));
    }

    void commit() {
      Map<TopicPartition, OffsetAndMetadata> offsets = Map.copyOf(uncommitted);
      Map<TopicPartition, Long> owned = Map.copyOf(generations);
      if (offsets.isEmpty()) {
        return;
      }
      long begin = System.nanoTime();
      try {
        consumer.commitSync(offsets, CALL_MAX);
      } catch (CommitFailedException | RebalanceInProgressException | RetriableException e) {
        System.out.println("  " + member + " could not commit: " + e.getClass().getSimpleName());
        return;
      }
      long end = System.nanoTime();
      offsets.forEach(
          (partition, at) -> {
            long generation = Objects.requireNonNull(owned.get(partition));
            history.saw(
                new Fact.Committed(
                    group, member, partition.partition(), at.offset(), generation, begin, end));
          });
      uncommitted.clear();
    }

    private long generation(TopicPartition partition) {
      return Objects.requireNonNull(
          generations.get(partition), "a record of an unassigned partition");
    }
  }
}
