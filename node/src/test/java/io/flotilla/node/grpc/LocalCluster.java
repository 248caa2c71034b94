package io.flotilla.node.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cli.Main;
import io.flotilla.cli.output.Terminal;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.StartPosition;
import io.flotilla.client.SubscribeOptions;
import io.flotilla.client.Subscriber;
import io.flotilla.node.FlotillaNode;
import io.flotilla.node.Joining;
import io.flotilla.node.config.AdvertisedConfig;
import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.config.FreePorts;
import io.flotilla.node.config.GroupsConfig;
import io.flotilla.node.config.GrpcConfig;
import io.flotilla.node.config.HttpConfig;
import io.flotilla.node.config.MemoryConfig;
import io.flotilla.node.config.MetricsConfig;
import io.flotilla.node.config.NodeConfig;
import io.flotilla.node.config.PartitionConfig;
import io.flotilla.node.config.SecurityConfig;
import io.flotilla.node.config.TopicConfig;
import io.flotilla.node.config.TracingConfig;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/** A formed cluster of real nodes in this process, with a channel to each. */
final class LocalCluster implements AutoCloseable {

  private final Map<Integer, NodeConfig> configs = new ConcurrentSkipListMap<>();
  private final Map<Integer, FlotillaNode> nodes = new ConcurrentSkipListMap<>();
  private final Map<Integer, ManagedChannel> channels = new TreeMap<>();

  static LocalCluster of(int size, Path dir, GrpcConfig grpc, PartitionConfig partitions)
      throws Exception {
    return of(size, dir, grpc, partitions, TracingConfig.defaults());
  }

  static LocalCluster of(
      int size, Path dir, GrpcConfig grpc, PartitionConfig partitions, TracingConfig tracing)
      throws Exception {
    return of(size, dir, grpc, partitions, tracing, TopicConfig.defaults());
  }

  static LocalCluster of(
      int size,
      Path dir,
      GrpcConfig grpc,
      PartitionConfig partitions,
      TracingConfig tracing,
      TopicConfig topics)
      throws Exception {
    List<ClusterNode> all = addresses(size);
    HttpConfig http = HttpConfig.defaults();
    return of(all, self -> config(self, all, dir, grpc, partitions, tracing, http, topics));
  }

  static LocalCluster of(List<ClusterNode> addresses, Function<ClusterNode, NodeConfig> settings)
      throws Exception {
    LocalCluster cluster = new LocalCluster();
    List<CompletableFuture<Void>> starting = new ArrayList<>();
    for (ClusterNode address : addresses) {
      NodeConfig config = settings.apply(address);
      FlotillaNode node = node(config);
      cluster.configs.put(address.id(), config);
      cluster.nodes.put(address.id(), node);
      node.whenRemoved(() -> new Thread(() -> cluster.stop(address.id())).start());
      cluster.channels.put(address.id(), newChannel(address));
      starting.add(CompletableFuture.runAsync(() -> start(node), task -> new Thread(task).start()));
    }
    CompletableFuture.allOf(starting.toArray(CompletableFuture<?>[]::new))
        .get(60, TimeUnit.SECONDS);
    return cluster;
  }

  private static FlotillaNode node(NodeConfig config) {
    return new FlotillaNode(
        config,
        (what, cause) -> {
          throw new AssertionError(what, cause);
        });
  }

  private static void start(FlotillaNode node) {
    try {
      node.start();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  static NodeConfig config(
      ClusterNode self,
      List<ClusterNode> all,
      Path dir,
      GrpcConfig grpc,
      PartitionConfig partitions,
      TracingConfig tracing,
      HttpConfig http) {
    return config(self, all, dir, grpc, partitions, tracing, http, TopicConfig.defaults());
  }

  private static NodeConfig config(
      ClusterNode self,
      List<ClusterNode> all,
      Path dir,
      GrpcConfig grpc,
      PartitionConfig partitions,
      TracingConfig tracing,
      HttpConfig http,
      TopicConfig topics) {
    return new NodeConfig(
        self.id(),
        dir.resolve("n" + self.id()),
        "",
        all,
        List.of(),
        false,
        AdvertisedConfig.defaults(),
        NodeConfig.BATCH_BYTES_MAX_DEFAULT,
        grpc.at("127.0.0.1", self.grpcPort()),
        LocalSettings.hasty().at("127.0.0.1", self.raftPort()),
        partitions,
        topics,
        MemoryConfig.defaults(),
        LocalSettings.smallReserve(),
        http,
        GroupsConfig.defaults(),
        MetricsConfig.defaults(),
        SecurityConfig.defaults(),
        tracing);
  }

  static List<ClusterNode> addresses(int size) {
    List<ClusterNode> addresses = new ArrayList<>();
    for (int id = 1; id <= size; id++) {
      addresses.add(new ClusterNode(id, "127.0.0.1", FreePorts.take(), FreePorts.take()));
    }
    return addresses;
  }

  private static ManagedChannel newChannel(ClusterNode address) {
    return NettyChannelBuilder.forAddress("127.0.0.1", address.grpcPort())
        .usePlaintext()
        .maxInboundMessageSize(16 << 20)
        .build();
  }

  /** Another client's connection; the caller closes it. */
  ManagedChannel newChannel(int id) {
    return newChannel(Objects.requireNonNull(configs.get(id)).self());
  }

  ManagedChannel channel(int id) {
    ManagedChannel channel = channels.get(id);
    if (channel == null) {
      throw new IllegalArgumentException("no node " + id);
    }
    return channel;
  }

  /** Runs the command line against these servers. Returns its output. */
  String flotilla(int exitCode, String... words) {
    ByteArrayOutputStream said = new ByteArrayOutputStream();
    List<String> all = new ArrayList<>(List.of(words));
    all.addAll(List.of("-s", String.join(",", servers())));
    Terminal terminal =
        new Terminal(InputStream.nullInputStream(), said, said, "", Map.of("HOME", "/nowhere"));
    int code = Main.run(all.toArray(String[]::new), terminal);
    assertThat(code).as("%s: %s", all, said).isEqualTo(exitCode);
    return said.toString(StandardCharsets.UTF_8);
  }

  /** Stops a node as an operator would. */
  void stop(int id) {
    FlotillaNode node = nodes.remove(id);
    if (node != null) {
      node.close();
    }
  }

  /** Ends a node without notice. */
  void kill(int id) {
    FlotillaNode node = nodes.remove(id);
    if (node != null) {
      node.kill();
    }
  }

  /** The values of all events of a topic. */
  static List<String> read(FlotillaClient client, String topic) {
    List<String> read = new ArrayList<>();
    try (Subscriber subscriber =
        client.subscribe(
            SubscribeOptions.builder()
                .topic(topic)
                .from(StartPosition.earliest())
                .untilEnd(true)
                .build())) {
      subscriber.forEach((ReceivedEvent event) -> read.add(event.valueText()));
    }
    return read;
  }

  /** Whether the node was started, and neither stopped nor removed. */
  boolean runs(int id) {
    return nodes.containsKey(id);
  }

  /** Where clients find the nodes. */
  List<String> servers() {
    return configs.values().stream()
        .map(config -> "127.0.0.1:" + config.self().grpcPort())
        .toList();
  }

  /** Stops a node as an operator would, and starts it again. */
  void restart(int id) {
    stop(id);
    begin(id).join();
  }

  /** Starts a node that was stopped; completes when it serves. */
  CompletableFuture<Void> begin(int id) {
    FlotillaNode again;
    try {
      again = node(Joining.complete(Objects.requireNonNull(configs.get(id))));
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
    nodes.put(id, again);
    again.whenRemoved(() -> new Thread(() -> stop(id)).start()); // As a real process would exit.
    return begin(again);
  }

  static CompletableFuture<Void> begin(FlotillaNode node) {
    return CompletableFuture.runAsync(() -> start(node), task -> new Thread(task).start());
  }

  /** Adds a joining node with an empty folder. Returns its id once it serves. */
  int join(Path dir) throws Exception {
    NodeConfig like = Objects.requireNonNull(configs.get(1));
    ClusterNode free = addresses(1).get(0);
    ClusterNode self = new ClusterNode(0, free.host(), free.grpcPort(), free.raftPort());
    NodeConfig config =
        Joining.complete(
            new NodeConfig(
                0,
                dir,
                "",
                List.of(self),
                servers(),
                true,
                AdvertisedConfig.defaults(),
                like.batchBytesMax(),
                like.grpc().at(self.host(), self.grpcPort()),
                like.raft().at(self.host(), self.raftPort()),
                like.partitions(),
                like.topics(),
                like.memory(),
                like.disk(),
                like.http(),
                like.groups(),
                like.metrics(),
                like.security(),
                like.tracing()));
    configs.put(config.id(), config);
    channels.put(config.id(), newChannel(config.self()));
    begin(config.id()).get(120, TimeUnit.SECONDS);
    return config.id();
  }

  /** The same, without checked exceptions, for use in another thread. */
  int joined(Path dir) {
    try {
      return join(dir);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  /** A copy of a stopped node and its data, on other ports. It is not started. */
  FlotillaNode copy(int id, ClusterNode free) throws IOException {
    NodeConfig original = Objects.requireNonNull(configs.get(id));
    Path dir = original.dir().resolveSibling("copy-of-" + id);
    try (Stream<Path> paths = Files.walk(original.dir())) {
      for (Path path : paths.toList()) {
        Files.copy(path, dir.resolve(original.dir().relativize(path)));
      }
    }
    List<ClusterNode> known =
        original.nodes().stream().map(node -> node.id() == id ? free : node).toList();
    return node(moved(original, dir, known, free));
  }

  /** Gives a node that was stopped a new disk. */
  void wipe(int id) throws IOException {
    try (Stream<Path> paths = Files.walk(Objects.requireNonNull(configs.get(id)).dir())) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }

  /** Restarts nodes on other ports, without telling the other nodes. */
  void move(List<Integer> ids) throws Exception {
    ids.forEach(this::stop);
    List<ClusterNode> free = addresses(configs.size());
    List<CompletableFuture<Void>> starting = new ArrayList<>();
    for (int id : ids) {
      NodeConfig before = Objects.requireNonNull(configs.get(id));
      List<ClusterNode> known =
          before.nodes().stream()
              .map(node -> ids.contains(node.id()) ? free.get(node.id() - 1) : node)
              .toList();
      NodeConfig moved = moved(before, before.dir(), known, free.get(id - 1));
      FlotillaNode node = node(moved);
      configs.put(id, moved);
      nodes.put(id, node);
      Objects.requireNonNull(channels.put(id, newChannel(free.get(id - 1)))).shutdownNow();
      starting.add(CompletableFuture.runAsync(() -> start(node), task -> new Thread(task).start()));
    }
    CompletableFuture.allOf(starting.toArray(CompletableFuture<?>[]::new))
        .get(60, TimeUnit.SECONDS);
  }

  private static NodeConfig moved(
      NodeConfig before, Path dir, List<ClusterNode> known, ClusterNode self) {
    return new NodeConfig(
        before.id(),
        dir,
        before.rack(),
        known,
        List.of(),
        false,
        AdvertisedConfig.defaults(),
        before.batchBytesMax(),
        before.grpc().at(self.host(), self.grpcPort()),
        before.raft().at(self.host(), self.raftPort()),
        before.partitions(),
        before.topics(),
        before.memory(),
        before.disk(),
        before.http(),
        before.groups(),
        before.metrics(),
        before.security(),
        before.tracing());
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    Teardown.killAll(nodes.values());
  }
}
