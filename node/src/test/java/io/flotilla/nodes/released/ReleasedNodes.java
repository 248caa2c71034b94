package io.flotilla.nodes.released;

import static io.flotilla.nodes.released.Calls.eventually;

import io.flotilla.ca.ClusterFile;
import io.flotilla.certs.NodeTrust;
import io.flotilla.launcher.NodeMain;
import io.flotilla.proto.v1.ConsumerServiceGrpc;
import io.flotilla.proto.v1.GroupAdminServiceGrpc;
import io.flotilla.proto.v1.Topic;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Secured nodes of a release, as processes. They are given only relative paths. */
final class ReleasedNodes implements AutoCloseable {
  private final Archive archive;
  private final String part;
  private final int size;
  private final Path clusterFile;
  private final List<Process> processes = new ArrayList<>();
  private final List<ManagedChannel> channels = new ArrayList<>();

  /**
   * @param part the archive's folder for these nodes
   */
  ReleasedNodes(Archive archive, String part, int size) throws IOException {
    this.archive = archive;
    this.part = part;
    this.size = size;
    clusterFile = archive.dir().resolveSibling(ClusterFile.NAME);
    if (!Files.exists(clusterFile)) {
      ClusterFile.create(Instant.now()).write(clusterFile);
    }
  }

  /** Runs a main class of the release in the archive's folder. */
  static Process run(Path release, Archive in, Map<String, String> settings, String... words)
      throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    ProcessBuilder command =
        new ProcessBuilder(java, "-Xmx512m", "-XX:TieredStopAtLevel=1", "-cp", release + "/lib/*");
    command.command().addAll(List.of(words));
    command.environment().put("XDG_CONFIG_HOME", in.dir().resolveSibling("home").toString());
    settings.forEach((key, value) ->
        command
            .environment()
            .put("FLOTILLA_" + key.toUpperCase(Locale.ROOT).replaceAll("[.-]", "_"), value));
    return command
        .directory(in.dir().toFile())
        .redirectErrorStream(true)
        .redirectOutput(Redirect.appendTo(new File("target/archive-writer.log")))
        .start();
  }

  private static int port(int node) {
    return Archive.FIRST_PORT + 10 * (node - 1);
  }

  static String kafkaServer() {
    return "127.0.0.1:" + (port(1) - 3);
  }

  /** Returns an administrator's calls to node 1, once all nodes serve. */
  Calls start(Path release, Map<String, String> more) throws IOException {
    String nodes =
        IntStream.rangeClosed(1, size)
            .mapToObj(id -> "%d@127.0.0.1:%d:%d".formatted(id, port(id), port(id) + 2))
            .collect(Collectors.joining(","));
    for (int id = 1; id <= size; id++) {
      Map<String, String> settings = new HashMap<>(Archive.SETTINGS);
      settings.putAll(more);
      settings.putAll(
          Map.of(
              "node.id", "" + id,
              "node.dir", part + "/node-" + id,
              "cluster.nodes", nodes,
              "security.cluster-file", "../" + ClusterFile.NAME,
              "disk.reserve-bytes", "0",
              "raft.stop-wait-max", "0s",
              "raft.election-timeout-max", "3s",
              "raft.election-timeout-min", "2s",
              "raft.checkpoint-interval", "1h"));
      if (!release.endsWith("0.1.0")) {
        settings.putAll(Map.of("kafka.port", "" + (port(id) - 3), "kafka.sasl-plaintext", "main"));
      }
      processes.add(run(release, archive, settings, NodeMain.class.getName()));
    }
    var tls = TlsChannelCredentials.newBuilder().trustManager(NodeTrust.of(clusterFile)).build();
    String token = ClusterFile.read(clusterFile).adminToken("writer", Instant.now());
    for (int id = 1; id <= size; id++) {
      channels.add(Grpc.newChannelBuilder("127.0.0.1:" + port(id), tls).build());
      Calls admin = new Calls(channels.getLast(), token);
      eventually().untilAsserted(() -> readEverywhere(admin));
    }
    return new Calls(channels.getFirst(), token);
  }

  private void readEverywhere(Calls admin) {
    channels.getLast().resetConnectBackoff();
    admin.call(GroupAdminServiceGrpc.getListGroupsMethod(), "");
    for (Topic topic : Content.topics(admin)) {
      if (topic.getRestore().isEmpty()) {
        admin.call(
            ConsumerServiceGrpc.getListOffsetsMethod(),
            "position {kind: START_FROM_LATEST} topic: '" + topic.getName() + "'");
      }
    }
  }

  /** Stops the nodes as an operator would, so they flush their stores. */
  void stop() {
    end(Process::destroy);
  }

  void kill() {
    end(Process::destroyForcibly);
  }

  private void end(Consumer<Process> signal) {
    processes.forEach(signal);
    processes.forEach(process -> process.onExit().join());
    processes.clear();
    channels.forEach(ManagedChannel::shutdownNow);
    channels.clear();
  }

  @Override
  public void close() {
    kill();
  }
}
