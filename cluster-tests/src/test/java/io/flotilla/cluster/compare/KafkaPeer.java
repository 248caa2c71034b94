package io.flotilla.cluster.compare;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.flotilla.cluster.harness.KafkaLogging;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Three Apache Kafka brokers that are also controllers (KRaft), with the heap and the garbage
 * collector of Kafka's own start scripts. KafkaLoad generates the load. Each append to a topic is
 * synced before it is acknowledged ({@code flush.messages=1}), as Flotilla always does.
 */
public final class KafkaPeer implements Peer {
  private static final int BROKERS = 3;
  private static final String STORAGE = "kafka.tools.StorageTool";
  private static final long STOP_SECONDS = 30;

  private final int port;
  final Hosts hosts;
  private final Path home;
  private final Path folder;
  private final List<Process> brokers = new ArrayList<>();

  /**
   * @param port the first of six ports
   * @param home Flotilla's built source tree, with Kafka in cluster-tests/target/kafka
   */
  public KafkaPeer(int port, Path home, Path folder) {
    this(port, Hosts.LOCAL, home, folder);
  }

  KafkaPeer(int port, Hosts hosts, Path home, Path folder) {
    this.hosts = hosts;
    this.port = port;
    this.home = home;
    this.folder = folder;
  }

  @Override
  public String name() {
    return "Kafka, fsync";
  }

  /** The same brokers, whose topics are never synced, which is Kafka's default. */
  Peer withoutFsync() {
    return new Peer() {
      @Override
      public String name() {
        return "Kafka";
      }

      @Override
      public void start() {
        // The brokers are started and closed by their owner.
      }

      @Override
      public List<Long> pids() {
        return KafkaPeer.this.pids();
      }

      @Override
      public JsonNode run(Workload load, int warmSeconds, int seconds) {
        return KafkaPeer.this.run(load, warmSeconds, seconds, false);
      }

      @Override
      public void close() {
        // See start.
      }
    };
  }

  private String client(int broker) {
    return hosts.address(broker, port + broker - 1);
  }

  private String controller(int broker) {
    return hosts.address(broker, port + BROKERS + broker - 1);
  }

  public String servers() {
    return Hosts.all(this::client);
  }

  @Override
  public void start() {
    try {
      Files.createDirectories(folder);
      Files.writeString(folder.resolve("log4j2.properties"), KafkaLogging.PROPERTIES);
      String cluster = tool(classPath(), STORAGE, "random-uuid").strip();
      for (int broker = 1; broker <= BROKERS; broker++) {
        Path properties = folder.resolve(broker + ".properties");
        Files.writeString(properties, properties(broker));
        tool(classPath(), STORAGE, "format", "-t", cluster, "-c", properties.toString());
      }
      for (int broker = 1; broker <= BROKERS; broker++) {
        brokers.add(start(broker));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Process start(int broker) throws IOException {
    List<String> command = hosts.command(broker);
    command.add(Commands.java());
    command.addAll(List.of("-Xms1g", "-Xmx1g", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20"));
    command.add("-XX:InitiatingHeapOccupancyPercent=35");
    command.add("-Dlog4j2.configurationFile=" + folder.resolve("log4j2.properties"));
    command.addAll(List.of("-cp", classPath(), "kafka.Kafka"));
    command.add(folder.resolve(broker + ".properties").toString());
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(folder.resolve(broker + ".log").toFile())
        .start();
  }

  private String properties(int broker) {
    return """
    process.roles=broker,controller
    node.id=%d
    controller.quorum.voters=%s
    listeners=PLAINTEXT://%s,CONTROLLER://%s
    advertised.listeners=PLAINTEXT://%s
    controller.listener.names=CONTROLLER
    listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
    log.dirs=%s
    offsets.topic.replication.factor=3
    share.coordinator.state.topic.replication.factor=3
    transaction.state.log.replication.factor=3
    min.insync.replicas=2
    auto.create.topics.enable=false
    log.segment.delete.delay.ms=1000
    group.initial.rebalance.delay.ms=0
    """
        .formatted(
            broker,
            Hosts.all(n -> n + "@" + controller(n)),
            client(broker),
            controller(broker),
            client(broker),
            folder.resolve(broker + ".data"));
  }

  private String classPath() {
    return home.resolve("cluster-tests/target/kafka/lib") + "/*";
  }

  /** The load generator is Flotilla's. If both have a library, Kafka's version wins. */
  private String classPathOfLoad() {
    Path classes = home.resolve("cluster-tests/target/kafka/classes");
    return classes + ":" + classPath() + ":" + home.resolve("node/target/dist/lib") + "/*";
  }

  /** A thousand of Kafka's producers in one process need more than two gigabytes. */
  private String tool(String classPath, String main, String... arguments) {
    List<String> command = new ArrayList<>(List.of(Commands.java(), "-Xmx6g"));
    command.add("--enable-native-access=ALL-UNNAMED");
    // The same limits on inlining as for "flotilla bench". They save CPU time in short runs.
    command.addAll(
        List.of("-XX:FreqInlineSize=50", "-XX:MaxInlineLevel=5", "-XX:InlineSmallCode=500"));
    command.add("-Dlog4j2.configurationFile=" + folder.resolve("log4j2.properties"));
    if (List.of(arguments)
        .contains(
            "mode="
                + Workload.Mode
                    .TOPICS)) { // A light load never repays the optimizing compiler, which would
      // take the nodes' CPU time.
      command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    }
    command.addAll(List.of("-cp", classPath, main));
    command.addAll(List.of(arguments));
    return Commands.output(folder, command.toArray(String[]::new));
  }

  /** Runs a class of kafka-tools, whose simple name comes first. Returns its output. */
  String runTool(String... words) {
    String[] arguments = Arrays.copyOfRange(words, 1, words.length);
    return tool(classPath(), "org.apache.kafka.tools." + words[0], arguments);
  }

  @Override
  public List<Long> pids() {
    return brokers.stream().map(Process::pid).toList();
  }

  @Override
  public JsonNode run(Workload load, int warmSeconds, int seconds) {
    return run(load, warmSeconds, seconds, true);
  }

  private JsonNode run(Workload load, int warmSeconds, int seconds, boolean fsync) {
    if (load.isFromPython()) {
      return PythonLoad.run(
          home, fsync ? "kafka-fsync" : "kafka", servers(), pids(), load, warmSeconds, seconds);
    }
    return runLoad(this, servers(), load, warmSeconds, seconds, fsync);
  }

  /** Runs KafkaLoad against any peer that speaks Kafka's protocol. */
  JsonNode runLoad(
      Peer peer, String servers, Workload load, int warmSeconds, int seconds, boolean fsync) {
    String output =
        tool(
            classPathOfLoad(),
            "KafkaLoad",
            "mode=" + load.mode(),
            "in-flight=" + load.inFlight(),
            "servers=" + servers,
            "topics=" + load.topics(),
            "topic=" + load.name() + (fsync ? "-fsync" : ""),
            "fsync=" + fsync,
            "evict=" + home.resolve(Workload.EVICT),
            "folder=" + folder,
            "partitions=" + load.partitions(),
            "replication=" + Workload.REPLICATION,
            "size=" + load.size(),
            "file=" + home.resolve(Workload.REAL_EVENTS),
            "compression=" + load.compression(),
            "topic-compression=" + load.compressionOfKafkaTopic(),
            "random=" + load.isRandom(),
            "linger=" + load.lingerMs(),
            "batch=" + load.batchBytes(),
            "keys=" + load.keys(),
            "skew=" + load.skew(),
            "rate=" + load.rate(),
            "clients=" + load.clients(),
            "warm=" + warmSeconds,
            "duration=" + seconds,
            "pids=" + peer.pids().stream().map(String::valueOf).collect(Collectors.joining(",")));
    String last = output.strip().substring(output.strip().lastIndexOf('\n') + 1);
    try {
      return new ObjectMapper().readTree(last);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(output, e);
    }
  }

  @Override
  public void close() {
    brokers.forEach(Process::destroy);
    for (Process broker : brokers) {
      try {
        if (!broker.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
          broker.destroyForcibly();
        }
      } catch (InterruptedException e) {
        broker.destroyForcibly();
        Thread.currentThread().interrupt();
      }
    }
  }
}
