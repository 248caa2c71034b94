import io.flotilla.cli.bench.LoadGenerator;
import io.flotilla.cli.bench.Measurement;
import io.flotilla.cli.bench.Payloads;
import io.flotilla.cli.bench.Percentiles;
import io.flotilla.cli.bench.Processes;
import io.flotilla.cli.bench.Throughput;
import io.flotilla.cli.output.Json;
import io.flotilla.cli.output.Terminal;
import io.flotilla.client.Event;
import io.flotilla.client.Position;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerStats;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Runs the load generator of {@code flotilla bench} against Kafka and prints the same figures as
 * JSON, so that both are measured in the same way. Reading takes two rounds, as in {@code bench
 * subscribe}. All replicas must acknowledge. The topic is deleted at the end.
 *
 * <p>Options as name=value:
 *
 * <ul>
 *   <li>mode: publish, lone, end-to-end or read; or topics, which spreads the events over that many
 *       topics, and reads them in consumer groups
 *   <li>servers, topic, partitions, replication; pids of the brokers
 *   <li>fsync=true: each append to the topic is synced
 *   <li>evict: a command that evicts a folder from the page cache; folder: the brokers' folder
 *   <li>size of a value in bytes; 0: the lines of the file are the values; random=true: random
 *       bytes
 *   <li>topic-compression: the topic's compression.type
 *   <li>compression, linger in ms, bytes of a batch; compression=default: Kafka's defaults for all
 *   <li>keys: the number of distinct keys, 0: none; skew: the percentage of events with the first
 *       key
 *   <li>rate in events per second; clients: producers or readers; in-flight: events per producer
 *   <li>warm and duration in seconds; for reading, their sum is the time spent filling the topic
 * </ul>
 */
public final class KafkaLoad {

  private final Map<String, String> options = new TreeMap<>();
  private final Histogram delivered = new ConcurrentHistogram(3);
  private final Payloads payloads;
  private final Processes brokers;
  private volatile boolean stop;

  private KafkaLoad(String[] args) {
    for (String arg : args) {
      int equals = arg.indexOf('=');
      options.put(arg.substring(0, equals), arg.substring(equals + 1));
    }
    Payloads even =
        Boolean.parseBoolean(text("random"))
            ? Payloads.incompressible(number("size"), number("keys"))
            : number("size") > 0
                ? Payloads.random(number("size"), number("keys"))
                : Payloads.ofFile(text("file"), number("keys"), Terminal.system());
    payloads = even.skewed(number("skew"));
    brokers = Processes.of(Stream.of(text("pids").split(",")).map(Long::valueOf).toList());
  }

  public static void main(String[] args) throws Exception {
    KafkaLoad load = new KafkaLoad(args);
    load.createTopic();
    System.out.println(Json.line(load.run()));
    load.deleteTopic();
    System.exit(0);
  }

  private String text(String name) {
    return options.getOrDefault(name, "");
  }

  private int number(String name) {
    return Integer.parseInt(options.getOrDefault(name, "0"));
  }

  private Map<String, Object> client(Object... more) {
    Map<String, Object> config = new TreeMap<>(Map.of("bootstrap.servers", text("servers")));
    for (int i = 0; i < more.length; i += 2) {
      config.put((String) more[i], more[i + 1]);
    }
    return config;
  }

  private boolean isSpread() {
    return text("mode").equals("topics");
  }

  private List<String> topics() {
    return isSpread()
        ? IntStream.range(0, number("topics")).mapToObj(i -> text("topic") + "-" + i).toList()
        : List.of(text("topic"));
  }

  private void createTopic() throws Exception {
    try (Admin admin = Admin.create(client())) {
      short replication = (short) number("replication");
      Map<String, String> configs = new TreeMap<>();
      configs.put("min.insync.replicas", replication > 1 ? "2" : "1");
      configs.put("compression.type", text("topic-compression"));
      if (Boolean.parseBoolean(text("fsync"))) {
        configs.put("flush.messages", "1");
      }
      List<NewTopic> topics =
          topics().stream()
              .map(name -> new NewTopic(name, number("partitions"), replication).configs(configs))
              .toList();
      try {
        admin.createTopics(topics).all().get(1, TimeUnit.MINUTES);
      } catch (ExecutionException e) {
        if (!(e.getCause() instanceof TopicExistsException)) {
          throw e;
        }
      }
    }
  }

  private void deleteTopic() throws Exception {
    try (Admin admin = Admin.create(client())) {
      admin.deleteTopics(topics()).all().get(1, TimeUnit.MINUTES);
      TimeUnit.MILLISECONDS.sleep(20L * topics().size()); // The next load must not pay for this.
    }
  }

  private Map<String, ?> run() throws Exception {
    return switch (text("mode")) {
      case "publish" -> publish(number("in-flight"));
      case "lone" -> publish(1);
      case "end-to-end", "topics" -> endToEnd();
      case "read" -> readBack();
      default -> throw new IllegalArgumentException(text("mode"));
    };
  }

  /** Closed loop, or, with a rate, open loop. */
  private LoadGenerator load(int inFlight) {
    LoadGenerator.Plan plan =
        new LoadGenerator.Plan(text("topic"), number("clients"), inFlight, number("rate"));
    // The schedule begins with the generator, so the producers connect before it.
    Iterator<Producer> producers =
        IntStream.range(0, plan.producers()).mapToObj(this::producer).toList().iterator();
    return new LoadGenerator(producers::next, plan, this::event).start();
  }

  /** The value starts with its scheduled time, if delivery latency is measured. */
  private Event event(long n, long due) {
    if (!text("mode").equals("end-to-end") && !isSpread()) {
      return payloads.event(n);
    }
    byte[] value = payloads.event(n).value().clone();
    ByteBuffer.wrap(value).putLong(due);
    return isSpread() ? Event.of(payloads.event(n).key(), value) : Event.of(value);
  }

  private Map<String, ?> publish(int inFlight) {
    try (LoadGenerator load = load(inFlight)) {
      Measurement measurement = new Measurement(load, Terminal.system(), brokers);
      measurement.warmUp(Duration.ofSeconds(number("warm")));
      delivered.reset();
      Measurement.Result result = measurement.measure(Duration.ofSeconds(number("duration")));
      return Map.of(
          "failed", load.failed(),
          "throughput", Throughput.of(result.windows()),
          "latency", Percentiles.of(result.times()),
          "delivery", Percentiles.of(delivered),
          "nodes", result.nodes(),
          "client", result.client());
    }
  }

  private Map<String, ?> endToEnd() throws InterruptedException {
    List<List<String>> groups =
        number("clients") == 1 ? List.of(topics()) : topics().stream().map(List::of).toList();
    CountDownLatch reading = new CountDownLatch(groups.size());
    List<Thread> readers =
        groups.stream().map(topics -> new Thread(() -> read(topics, reading), "reader")).toList();
    readers.forEach(Thread::start);
    if (!reading.await(2, TimeUnit.MINUTES)) {
      stop = true;
      throw new IllegalStateException("the consumers did not get their partitions");
    }
    Map<String, ?> figures = publish(1);
    stop = true;
    for (Thread reader : readers) {
      reader.join();
    }
    return figures;
  }

  private void read(List<String> topics, CountDownLatch ready) {
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(
            client("group.id", UUID.randomUUID().toString(), "auto.offset.reset", "latest"),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer())) {
      consumer.subscribe(topics);
      boolean assigned = false;
      while (!stop) {
        var records = consumer.poll(Duration.ofMillis(100));
        long now = System.nanoTime();
        if (!assigned && consumer.assignment().size() == topics.size() * number("partitions")) {
          assigned = true;
          consumer.assignment().forEach(consumer::position);
          ready.countDown();
        }
        records.forEach(
            record -> {
              long due = ByteBuffer.wrap(record.value()).getLong();
              delivered.recordValue(Math.max(0, (now - due) / 1_000));
            });
      }
    }
  }

  /** Fills the topic at a steady rate; every reader reads it from disk, then from the cache. */
  private Map<String, ?> readBack() throws Exception {
    LoadGenerator load = load(1);
    TimeUnit.SECONDS.sleep(number("warm") + number("duration"));
    load.close();
    if (new ProcessBuilder(text("evict"), text("folder")).inheritIO().start().waitFor() != 0) {
      throw new IllegalStateException("the page cache was not evicted");
    }
    Throughput fromDisk = readRound(load);
    Processes.Meter ofBrokers = brokers.meter();
    Processes.Meter ofSelf = Processes.self().meter();
    Throughput fromCache = readRound(load);
    long bytes = number("clients") * load.bytes();
    return Map.of(
        "from_disk",
        fromDisk,
        "throughput",
        fromCache,
        "nodes",
        ofBrokers.cost(bytes),
        "client",
        ofSelf.cost(bytes));
  }

  private Throughput readRound(LoadGenerator filled) throws InterruptedException {
    long begun = System.nanoTime();
    readAll(filled.bytes());
    double seconds = (System.nanoTime() - begun) / 1e9;
    long events = number("clients") * filled.acknowledged();
    long bytes = number("clients") * filled.bytes();
    return Throughput.of(List.of(new Throughput.Window(seconds, events, bytes)));
  }

  private void readAll(long filled) throws InterruptedException {
    List<Thread> readers = new ArrayList<>();
    for (int i = 0; i < number("clients"); i++) {
      readers.add(new Thread(() -> readUntil(filled), "reader"));
    }
    readers.forEach(Thread::start);
    for (Thread reader : readers) {
      reader.join();
    }
  }

  private void readUntil(long filled) {
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(client(), new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      List<TopicPartition> partitions =
          IntStream.range(0, number("partitions"))
              .mapToObj(i -> new TopicPartition(text("topic"), i))
              .toList();
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      long got = 0;
      while (got < filled) {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          got += record.value().length;
        }
      }
    }
  }

  /** A single producer writes to all topics. Each of several has one. */
  private Producer producer(int index) {
    Map<String, Object> config = client("acks", "all");
    if (!text("compression").equals("default")) {
      config.put("linger.ms", number("linger"));
      config.put("batch.size", number("linger") > 0 ? number("batch") : 16_384);
      config.put("compression.type", text("compression"));
    }
    var kafka = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
    List<String> all = topics();
    List<String> topics = number("clients") == 1 ? all : List.of(all.get(index % all.size()));
    if (isSpread()) {
      topics.parallelStream().forEach(kafka::partitionsFor);
    }
    return new Sender(kafka, topics);
  }

  /** Adapts Kafka's producer to the load generator. */
  private record Sender(KafkaProducer<byte[], byte[]> kafka, List<String> topics)
      implements Producer {

    @Override
    public CompletableFuture<Position> publish(String prefix, Event event) {
      String topic = topics.get(ThreadLocalRandom.current().nextInt(topics.size()));
      CompletableFuture<Position> response = new CompletableFuture<>();
      kafka.send(
          new ProducerRecord<>(topic, event.key(), event.value()),
          (at, fault) -> {
            if (fault == null) {
              response.complete(new Position(topic, at.partition(), at.offset(), false));
            } else {
              response.completeExceptionally(fault);
            }
          });
      return response;
    }

    @Override
    public CompletableFuture<Position> publish(String topic, int partition, Event event) {
      throw new UnsupportedOperationException("the load names no partition");
    }

    @Override
    public void flush() {
      kafka.flush();
    }

    @Override
    public ProducerStats stats() {
      throw new UnsupportedOperationException("Kafka counts by itself");
    }

    @Override
    public void close() {
      kafka.close();
    }
  }
}
