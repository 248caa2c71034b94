package io.flotilla.cluster.compare;

import java.util.List;
import java.util.Locale;

/**
 * A load that runs against each cluster.
 *
 * @param name the name of its topic
 * @param title its title in the report
 * @param mode publish (closed loop), lone (one event in flight per producer), end-to-end (open
 *     loop), read (previously published events, from the beginning); topics (open loop with Kafka's
 *     clients and their defaults, against both systems); the modes of {@link PythonLoad}
 * @param size bytes of a value; 0: real events, see {@link #REAL_EVENTS}
 * @param compression by its Kafka name; {@link #DEFAULTS}: each client uses its default
 *     compression, linger and batch size
 * @param rate events per second; 0: as fast as acknowledgements arrive
 * @param clients the number of producers, or of readers that each read everything; for Python, of
 *     requests in flight
 * @param batchBytes the target size of a batch, unless the defaults are measured
 * @param skew the percentage of events with the same key, while the others use a thousand keys; 0:
 *     no keys
 * @param topics how many share the events
 */
record Workload(
    String name,
    String title,
    Mode mode,
    int size,
    String compression,
    int rate,
    int clients,
    int partitions,
    int batchBytes,
    int skew,
    int topics) {
  enum Mode {
    PUBLISH,
    LONE,
    END_TO_END,
    TOPICS,
    READ,
    PYTHON_PUBLISH,
    PYTHON_SUBSCRIBE,
    PYTHON_CONSUME;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /** Changes of files in a few hundred repositories, one JSON object of about 165 bytes a line. */
  static final String REAL_EVENTS = "cluster-tests/src/test/resources/data/file-changes.ndjson.zst";

  static final String DEFAULTS = "default";

  static final int REPLICATION = 3;

  /** More than a producer's buffer holds, so the buffer limits the events in flight. */
  private static final int IN_FLIGHT_MAX = 1_000_000;

  /** The same for one of many producers, whose buffers would need gigabytes. */
  private static final int IN_FLIGHT_OF_MANY = 2_000;

  private static final String CROWD = "crowd";
  private static final String RANDOM = "random";
  private static final String TOPIC_ZSTD = "topic-zstd";
  private static final String PYTHON_500 = "python-500";
  private static final int PARTITIONS = 6;
  private static final int BATCH_BYTES = 128 << 10;

  /** Events per second published to prepare a read workload. */
  private static final int FILL_RATE = 20_000;

  /** Number of distinct keys in a load with keys. */
  static final int KEYS = 1_000;

  /** How long a producer under load waits for more events before it sends a batch. */
  private static final int LINGER_MS = 5;

  static final Workload WARM_UP = publish("warm-up", "warm-up", 1_000, "none");

  static final Workload YOUNG =
      publish("young", "1,000-byte events, young nodes, measured once", 1_000, "none");

  static final Workload PYTHON_1 =
      python("python-1", "Python, 64 single events in flight", Mode.PYTHON_PUBLISH, 64);

  static final Workload TOPICS_30 =
      topics("topics-30", "1,000 events/s over 30 topics", 30, 1_000, 1);

  /** A script that evicts a folder's files from the page cache. */
  static final String EVICT = "cluster-tests/bench/evict-page-cache";

  static final List<Workload> ALL =
      List.of(
          publish("publish-1000", "1,000-byte events", 1_000, "none"),
          publish("publish-1000-lz4", "1,000-byte events, lz4", 1_000, "lz4"),
          publish("publish-1000-zstd", "1,000-byte events, zstd", 1_000, "zstd"),
          publish(RANDOM, "1,000 random bytes", 1_000, "none"),
          publish(
              TOPIC_ZSTD,
              "1,000-byte events, Kafka's topic has compression.type=zstd",
              1_000,
              "none"),
          publish("publish-100", "100-byte events", 100, "none"),
          publish("publish-100-lz4", "100-byte events, lz4", 100, "lz4"),
          publish("publish-20000", "20,000-byte events", 20_000, "none"),
          publish("batches-512", "batches of 512 KiB", 1, PARTITIONS, 512 << 10, 0),
          publish(
              "skewed",
              "80 % of the events to one of 6 partitions",
              1,
              PARTITIONS,
              BATCH_BYTES,
              80),
          publish("producers-100", "100 producers", 100, PARTITIONS, BATCH_BYTES, 0),
          publish("partitions-1", "one partition", 1, 1, BATCH_BYTES, 0),
          publish("partitions-1000", "1,000 partitions", 1, 1_000, BATCH_BYTES, 0),
          publish("real-zstd", "real events, zstd", 0, "zstd"),
          publish("real-defaults", "real events, each client's defaults", 0, DEFAULTS),
          of("lone-publish", "one publish under way, to its acknowledgement", Mode.LONE, 0, 1),
          of(CROWD, "1,000 producers, one publish under way each", Mode.LONE, 0, 1_000),
          of("end-to-end", "1,000 events/s, from when due to delivery", Mode.END_TO_END, 1_000, 1),
          topics("topics-1", "1,000 events/s to one topic", 1, 1_000, 1),
          topics("topics-light", "100 events/s to one topic", 1, 100, 1),
          TOPICS_30,
          topics("topics-groups", "the same from 50 producers to 30 groups", 30, 1_000, 50),
          topics("topics-300", "1,000 events/s over 300 topics", 300, 1_000, 1),
          of("read-1", "read back, one reader", Mode.READ, FILL_RATE, 1),
          of("read-3", "read back, 3 readers", Mode.READ, FILL_RATE, 3),
          PYTHON_1,
          python(PYTHON_500, "Python, 4 requests of 500 events in flight", Mode.PYTHON_PUBLISH, 4),
          python("python-subscribe", "Python, Subscribe", Mode.PYTHON_SUBSCRIBE, 1),
          python("python-consume", "Python, Consume", Mode.PYTHON_CONSUME, 1));

  /** One consumer reads all topics. With several producers, each topic has its own group. */
  private static Workload topics(String name, String title, int topics, int rate, int producers) {
    return new Workload(
        name,
        title,
        Mode.TOPICS,
        1_000,
        DEFAULTS,
        rate,
        producers,
        PARTITIONS,
        BATCH_BYTES,
        0,
        topics);
  }

  /** Real events from one Python process. */
  private static Workload python(String name, String title, Mode mode, int inFlight) {
    return new Workload(name, title, mode, 0, "none", 0, inFlight, PARTITIONS, BATCH_BYTES, 0, 1);
  }

  /** Events of one producer. */
  private static Workload publish(String name, String title, int size, String compression) {
    return new Workload(
        name, title, Mode.PUBLISH, size, compression, 0, 1, PARTITIONS, BATCH_BYTES, 0, 1);
  }

  /** 1,000-byte events without compression. */
  private static Workload publish(
      String name, String title, int producers, int partitions, int batchBytes, int skew) {
    return new Workload(
        name, title, Mode.PUBLISH, 1_000, "none", 0, producers, partitions, batchBytes, skew, 1);
  }

  /** The same in another mode. */
  private static Workload of(String name, String title, Mode mode, int rate, int clients) {
    return new Workload(
        name, title, mode, 1_000, "none", rate, clients, PARTITIONS, BATCH_BYTES, 0, 1);
  }

  /** The same with at most so many clients. */
  Workload atMost(int most) {
    int fewer = Math.min(clients, most);
    return new Workload(
        name,
        title,
        mode,
        size,
        compression,
        rate,
        fewer,
        partitions,
        batchBytes,
        skew,
        Math.min(topics, most));
  }

  boolean isFromPython() {
    return mode.name().startsWith("PYTHON");
  }

  int eventsPerRequest() {
    return name.equals(PYTHON_500) ? 500 : 1;
  }

  /** Whether the values are random bytes, which cannot be compressed. */
  boolean isRandom() {
    return name.equals(RANDOM) || mode == Mode.TOPICS;
  }

  /** The compression.type of Kafka's topic. Flotilla's topics always have their default. */
  String compressionOfKafkaTopic() {
    return name.equals(TOPIC_ZSTD) ? "zstd" : "producer";
  }

  boolean isWithDefaults() {
    return compression.equals(DEFAULTS);
  }

  /** Maximum events in flight per producer. */
  int inFlight() {
    if (mode == Mode.LONE) {
      return 1;
    }
    return clients > 1 ? IN_FLIGHT_OF_MANY : IN_FLIGHT_MAX;
  }

  /** The number of distinct keys; 0: no keys. */
  int keys() {
    return skew > 0 || mode == Mode.TOPICS ? KEYS : 0;
  }

  /** Whether Kafka syncs if it is measured only once. It does unless defaults are compared. */
  boolean comparesWithFsync() {
    return !isWithDefaults() || clients > 1;
  }

  int lingerMs() {
    return mode == Mode.LONE ? 0 : LINGER_MS;
  }

  /** Whether it measures throughput rather than latency. */
  boolean isAboutThroughput() {
    return mode == Mode.PUBLISH || mode == Mode.READ || name.equals(CROWD) || isFromPython();
  }
}
