import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Random;
import java.util.Scanner;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Measures a running Kafka with thousands of topics, as cluster-tests/figures does for Flotilla:
 *
 * <pre>
 * java -cp 'cluster-tests/target/kafka/lib/*' cluster-tests/bench/KafkaTopics.java SERVERS STEP
 * </pre>
 *
 * STEP is one of together, turn, led, delete, "kill PID", "drain GB" or "pauses RATE". "kill PID"
 * kills a broker: run it after together, and restart the broker yourself. "drain GB" moves data off
 * broker 4 of four. "pauses RATE" publishes so many events a second, while you restart brokers.
 */
public final class KafkaTopics {
  private static final int TOPICS = Integer.getInteger("figures.topics", 2_000);
  private static final int PROBES = 32;
  private static final int DRAINED = 4;
  private static final int DRAINED_PARTITIONS = 6;
  private static final int PAUSE_PARTITIONS = 3;
  private static final int EVENT_BYTES = 100_000;

  private static void time(String what, Step step) throws Exception {
    long begun = System.nanoTime();
    step.run();
    double seconds = (System.nanoTime() - begun) / 1e9;
    System.out.printf("%,d topics  %-32s  %.1f s%n", TOPICS, what, seconds);
  }

  private interface Step {
    void run() throws Exception;
  }

  private static List<String> names(String prefix) {
    return IntStream.range(0, TOPICS).mapToObj(i -> prefix + "-" + i).toList();
  }

  /** Waits until each partition has a leader and all its replicas. */
  private static void awaitWhole(Admin admin, List<String> topics) throws Exception {
    boolean whole = false;
    while (!whole) {
      try {
        Map<String, TopicDescription> all = admin.describeTopics(topics).allTopicNames().get();
        whole =
            all.values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .allMatch(p -> p.leader() != null && p.isr().size() == p.replicas().size());
      } catch (java.util.concurrent.ExecutionException notYet) {
        whole = false;
      }
      TimeUnit.MILLISECONDS.sleep(whole ? 0 : 50);
    }
  }

  private static void publish(KafkaProducer<String, String> producer, List<String> topics)
      throws Exception {
    List<Future<?>> sent = new ArrayList<>();
    for (String topic : topics) {
      sent.add(producer.send(new ProducerRecord<>(topic, "tick")));
    }
    for (Future<?> each : sent) {
      each.get();
    }
  }

  /** As many topics are probed as Flotilla has Raft groups; others may be writable later. */
  private static void kill(
      Admin admin, KafkaProducer<String, String> producer, List<String> topics, long pid)
      throws Exception {
    awaitWhole(admin, topics);
    while (!admin.describeTopics(topics).allTopicNames().get().values().stream()
        .map(topic -> topic.partitions().get(0))
        .allMatch(p -> p.replicas().get(0).equals(p.leader()))) {
      admin.electLeaders(ElectionType.PREFERRED, null).partitions().get();
    }
    List<String> probes =
        IntStream.range(0, PROBES).mapToObj(i -> topics.get(i * TOPICS / PROBES)).toList();
    publish(producer, probes);
    time("nobody killed", () -> publish(producer, probes));
    ProcessHandle broker = ProcessHandle.of(pid).orElseThrow();
    time(
        "a broker killed: all writable",
        () -> {
          broker.destroyForcibly();
          publish(producer, probes);
        });
  }

  /** Partitions of one replica are reassigned to the three other brokers, without a throttle. */
  private static void drain(Admin admin, Properties config, double gigabytes) throws Exception {
    Map<Integer, List<Integer>> before = new HashMap<>();
    Map<TopicPartition, Optional<NewPartitionReassignment>> after = new HashMap<>();
    for (int p = 0; p < DRAINED_PARTITIONS; p++) {
      before.put(p, List.of(DRAINED));
      after.put(
          new TopicPartition("drain", p),
          Optional.of(new NewPartitionReassignment(List.of(1 + p % (DRAINED - 1)))));
    }
    NewTopic topic = new NewTopic("drain", before).configs(Map.of("min.insync.replicas", "1"));
    admin.createTopics(List.of(topic)).all().get();
    awaitWhole(admin, List.of("drain"));
    fill(config, gigabytes);
    long begun = System.nanoTime();
    admin.alterPartitionReassignments(after).all().get();
    while (!admin.listPartitionReassignments().reassignments().get().isEmpty()) {
      TimeUnit.MILLISECONDS.sleep(200);
    }
    double seconds = (System.nanoTime() - begun) / 1e9;
    System.out.printf(
        "%.1f GB drained in %.1f s, %.0f MB/s%n", gigabytes, seconds, 1e3 * gigabytes / seconds);
  }

  private static void fill(Properties config, double gigabytes) throws Exception {
    byte[] value = new byte[EVENT_BYTES];
    new Random(1).nextBytes(value);
    List<Future<?>> sent = new ArrayList<>();
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
      for (int i = 0; i < gigabytes * 1e9 / EVENT_BYTES; i++) {
        sent.add(producer.send(new ProducerRecord<>("drain", i % DRAINED_PARTITIONS, null, value)));
        if (i < DRAINED_PARTITIONS) {
          producer.flush(); // Otherwise a batch may overtake one that a new partition rejected.
        }
      }
    }
    for (Future<?> each : sent) {
      each.get();
    }
  }

  /** For each line of input, waits for all replicas. Then prints the longest pause since the last. */
  private static void pauses(Admin admin, Properties config, int rate) throws Exception {
    admin.createTopics(List.of(new NewTopic("pause", PAUSE_PARTITIONS, (short) 3))).all().get();
    awaitWhole(admin, List.of("pause"));
    LongAccumulator longest = new LongAccumulator(Math::max, 0);
    for (int p = 0; p < PAUSE_PARTITIONS; p++) {
      int partition = p;
      Thread load = new Thread(() -> steady(config, partition, rate / PAUSE_PARTITIONS, longest));
      load.setDaemon(true);
      load.start();
    }
    for (Scanner lines = new Scanner(System.in); lines.hasNextLine(); ) {
      String when = lines.nextLine();
      awaitWhole(admin, List.of("pause"));
      System.out.printf("%-20s  %.2f s%n", when, longest.getThenReset() / 1e9);
    }
  }

  private static void steady(Properties config, int partition, int rate, LongAccumulator longest) {
    Properties own = new Properties();
    own.putAll(config);
    own.put("batch.size", "131072");
    var producer = new KafkaProducer<>(own, new ByteArraySerializer(), new ByteArraySerializer());
    AtomicLong last = new AtomicLong(System.nanoTime());
    for (long due = System.nanoTime(); ; due += 1_000_000_000L / rate) {
      LockSupport.parkNanos(due - System.nanoTime());
      producer.send(
          new ProducerRecord<>("pause", partition, null, new byte[1_000]),
          (stored, fault) -> {
            long now = System.nanoTime();
            if (fault == null) {
              longest.accumulate(now - last.getAndSet(now));
            } else {
              System.err.println("a publish failed: " + fault);
            }
          });
    }
  }

  public static void main(String[] args) throws Exception {
    Properties config = new Properties();
    config.put("bootstrap.servers", args[0]);
    config.put("max.block.ms", "120000");
    try (Admin admin = Admin.create(config);
        KafkaProducer<String, String> producer =
            new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      List<String> together = names("together");
      List<String> turn = names("turn");
      short replicas = 3;
      switch (args[1]) {
        case "together" -> {
          time(
              "created in one call, and led",
              () -> {
                admin
                    .createTopics(together.stream().map(t -> new NewTopic(t, 1, replicas)).toList())
                    .all()
                    .get();
                awaitWhole(admin, together);
              });
          time("an event to each", () -> publish(producer, together));
          time("an event to each again", () -> publish(producer, together));
        }
        case "turn" -> {
          time("deleted in one call", () -> admin.deleteTopics(together).all().get());
          time(
              "created one after the other",
              () -> {
                for (String topic : turn) {
                  admin.createTopics(List.of(new NewTopic(topic, 1, replicas))).all().get();
                }
              });
        }
        case "delete" ->
            time(
                "deleted one after the other",
                () -> {
                  for (String topic : turn) {
                    admin.deleteTopics(List.of(topic)).all().get();
                  }
                });
        case "pauses" -> pauses(admin, config, Integer.parseInt(args[2]));
        case "kill" -> kill(admin, producer, together, Long.parseLong(args[2]));
        case "drain" -> drain(admin, config, Double.parseDouble(args[2]));
        default -> time("whole after a restart", () -> awaitWhole(admin, turn));
      }
    }
  }
}
