package io.flotilla.launcher;

import com.google.common.collect.Lists;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.ca.ClusterFile;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.StartPosition;
import io.flotilla.client.SubscribeOptions;
import io.flotilla.client.Subscriber;
import io.flotilla.node.FlotillaNode;
import io.flotilla.node.config.ConfigLoader;
import io.flotilla.node.config.FreePorts;
import io.flotilla.node.config.NodeConfig;
import io.flotilla.text.DisplayFormat;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The training run for a node's ahead-of-time cache, which halves the CPU time of startup. It
 * starts three nodes in a temporary folder and passes events through them. One node alone would not
 * load the replication classes. Java records the classes and the profiles of hot methods.
 *
 * <p>No Kafka client connects. Kafka's message classes would take memory in all nodes, also in
 * those without a Kafka port.
 */
public final class TrainingRun {

  private static final String TOPIC = "first";

  /** A timeout, so that the training run cannot hang. */
  private static final long SECONDS_MAX = 180;

  private TrainingRun() {}

  public static void main(String[] ignored)
      throws IOException, InterruptedException, ExecutionException {
    CompletableFuture.delayedExecutor(SECONDS_MAX, TimeUnit.SECONDS)
        .execute(() -> Runtime.getRuntime().halt(1));
    Path folder = Files.createTempDirectory("flotilla-training-");
    ClusterFile cluster = ClusterFile.create(Instant.now());
    cluster.write(folder.resolve(ClusterFile.NAME));

    String members =
        IntStream.rangeClosed(1, 3)
            .mapToObj(id -> id + "@127.0.0.1:" + FreePorts.take() + ":" + FreePorts.take())
            .collect(Collectors.joining(","));
    NodeConfig config = configure(folder, 1, members);
    try (FlotillaNode first = new FlotillaNode(config, TrainingRun::fail);
        FlotillaNode second = new FlotillaNode(configure(folder, 2, members), TrainingRun::fail);
        FlotillaNode third = new FlotillaNode(configure(folder, 3, members), TrainingRun::fail)) {
      startTogether(List.of(first, second, third));
      String server = DisplayFormat.address(config.self().host(), config.self().grpcPort());
      useOnce(server, cluster);

      first.warmUp();
      askOnce(config.http().port());
    } finally {
      MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
    }
    // Exit without waiting for library threads.
    System.exit(0);
  }

  private static NodeConfig configure(Path folder, int id, String members) throws IOException {
    Path file = folder.resolve("node-" + id + ".yaml");
    Files.writeString(
        file,
        """
        node: {id: %d, dir: "%s"}
        cluster.nodes: "%s"
        disk.reserve-bytes: 0
        http: {port: %d}
        kafka.port: %d
        raft.stop-wait-max: 0s
        security.cluster-file: "%s"
        """
            .formatted(
                id,
                folder.resolve("data-" + id),
                members,
                FreePorts.take(),
                FreePorts.take(),
                folder.resolve(ClusterFile.NAME)));
    return ConfigLoader.load(file, Map.of());
  }

  /** Starts the nodes concurrently, because bootstrap members wait for each other. */
  private static void startTogether(List<FlotillaNode> nodes)
      throws InterruptedException, ExecutionException {
    List<Callable<Void>> starts =
        Lists.transform(
            nodes,
            node ->
                () -> {
                  node.start();
                  return null;
                });
    try (var threads = Executors.newCachedThreadPool()) {
      for (var start : threads.invokeAll(starts)) {
        start.get();
      }
    }
  }

  private static void fail(String what, Throwable why) {
    throw new IllegalStateException(what, why);
  }

  /**
   * Publishes and reads with streams and compression. A restarted node needs these classes
   * immediately, at full load.
   */
  private static void useOnce(String server, ClusterFile cluster) {
    FlotillaClient.Builder administrator =
        FlotillaClient.builder(server)
            .trust(cluster.trust())
            .token(() -> cluster.adminToken("training", Instant.now()));
    SubscribeOptions earliest =
        SubscribeOptions.builder().topic(TOPIC).from(StartPosition.earliest()).build();
    try (FlotillaClient client = administrator.build();
        Producer producer = client.producer()) {
      client.admin().createTopic(NewTopic.of(TOPIC, 1));
      producer.publish(TOPIC, Event.of("first ".repeat(200))).join();
      try (Subscriber subscriber = client.subscribe(earliest)) {
        var unused = subscriber.poll(Duration.ofSeconds(SECONDS_MAX));
      }
    }
  }

  private static void askOnce(int http) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), http)) {
      socket
          .getOutputStream()
          .write("GET /ready HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      socket.getInputStream().readAllBytes();
    }
  }
}
