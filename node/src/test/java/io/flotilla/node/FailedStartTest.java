package io.flotilla.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.flotilla.launcher.NodeMain;
import io.flotilla.node.config.ConfigLoader;
import io.flotilla.node.config.FreePorts;
import io.flotilla.node.startup.Joining;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the output of a node that fails to start or waits to start. It runs in its own process. */
@Tag("long")
class FailedStartTest {

  private static final int SECONDS_MAX = 60;

  /** A class path with folders cannot have an AOT cache. Other tests verify the same classes. */
  private static final List<String> FAST_START =
      List.of(
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC",
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:-BytecodeVerificationRemote");

  @TempDir Path folder;

  /** Ratis would exit the whole process, which may be running an application's tests. */
  @Test
  void aNodeWhoseRaftPortIsTakenFailsToStartAndSaysWhy() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Map<String, String> settings =
          Map.of(
              "FLOTILLA_NODE_ID",
              "1",
              "FLOTILLA_NODE_DIR",
              folder.toString(),
              "FLOTILLA_CLUSTER_NODES",
              "1@127.0.0.1:%d:%d".formatted(FreePorts.take(), taken.getLocalPort()));
      try (FlotillaNode node =
          new FlotillaNode(ConfigLoader.read(null, settings).config(), (what, cause) -> {})) {
        assertThatThrownBy(node::start).hasMessageContaining("raft.port " + taken.getLocalPort());
      }
    }
  }

  @Test
  void aNodeWhoseRaftPortIsTakenDoesNotEndWithSuccess() throws Exception {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (ServerSocket taken = new ServerSocket(0, 1, loopback)) {
      Process node = start("1@127.0.0.1:%d:%d".formatted(FreePorts.take(), taken.getLocalPort()));

      assertThat(node.waitFor(SECONDS_MAX, TimeUnit.SECONDS)).isTrue();
      assertThat(node.exitValue()).isEqualTo(1);
    }
  }

  @Test
  void aNodeWhoseKafkaPortIsTakenEndsAndNamesTheSetting() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Process node = start(freeAddress(), "kafka.external-port: " + taken.getLocalPort());

      assertThat(node.waitFor(SECONDS_MAX, TimeUnit.SECONDS)).isTrue();
      assertThat(node.exitValue()).isEqualTo(1);
      assertThat(folder.resolve("log.txt"))
          .content()
          .contains(
              "cannot listen for Kafka clients on 127.0.0.1:%d (kafka.external-port)"
                  .formatted(taken.getLocalPort()));
    }
  }

  /** The cluster would otherwise add a node that cannot start. Nobody answers at cluster.join. */
  @Test
  void aNodeWhoseKafkaPortIsTakenDoesNotAskToJoin() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Map<String, String> settings =
          Map.of(
              "FLOTILLA_NODE_DIR", folder.toString(),
              "FLOTILLA_CLUSTER_JOIN", "127.0.0.1:" + FreePorts.take(),
              "FLOTILLA_GRPC_PORT", "" + FreePorts.take(),
              "FLOTILLA_RAFT_PORT", "" + FreePorts.take(),
              "FLOTILLA_KAFKA_PORT", "" + taken.getLocalPort());

      assertTimeoutPreemptively(
          Duration.ofSeconds(SECONDS_MAX),
          () ->
              assertThatThrownBy(() -> Joining.complete(ConfigLoader.read(null, settings).config()))
                  .hasMessageContainingAll(
                      "kafka.port " + taken.getLocalPort(), "FLOTILLA_KAFKA_PORT"));
    }
  }

  /** Development nodes and those of flotilla-testing have the port, and must start fast. */
  @Test
  void anOpenKafkaPortLoadsNoMessageClassBeforeAClientConnects() throws Exception {
    Process node = start(freeAddress(), "kafka.port: " + FreePorts.take(), "-Xlog:class+load");
    try {
      awaitLog(node, "node serves");
      assertThat(Files.readAllLines(folder.resolve("log.txt")))
          .anyMatch(line -> line.contains("io.flotilla.node.kafka.KafkaServer source"))
          .filteredOn(line -> line.contains("io.flotilla.kafka.wire.message."))
          .isEmpty();
    } finally {
      node.destroyForcibly().waitFor();
    }
  }

  private static String freeAddress() {
    return "1@127.0.0.1:%d:%d".formatted(FreePorts.take(), FreePorts.take());
  }

  /**
   * The output records the settings, even if the file or the environment changes later. Reported
   * case: someone changed Kafka's retention in the Compose file and restarted the container, which
   * kept the old variables; the disk filled up.
   * https://github.com/getsentry/self-hosted/issues/3691
   */
  @Test
  void startupReportsTheConfiguredSettingsAndTheirSources() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Process node = start("1@127.0.0.1:%d:1".formatted(taken.getLocalPort()));

      assertThat(node.waitFor(SECONDS_MAX, TimeUnit.SECONDS)).isTrue();
      assertThat(node.exitValue()).isEqualTo(1);
      assertThat(folder.resolve("log.txt"))
          .content()
          .contains("node.id=1 (line 1)", "cluster.nodes=1@127.0.0.1:");
    }
  }

  /**
   * As on a machine that has just started, or in a new container. Use case: the host's own name
   * does not resolve yet, or resolves to 127.0.1.1.
   */
  @Test
  void aNodeWaitsUntilEachListenHostResolves() throws Exception {
    Path hosts = Files.writeString(folder.resolve("hosts"), "127.0.0.1 localhost\n");
    Process node =
        start(
            freeAddress(),
            "grpc: {host: grpc.test}\nraft: {host: raft.test}",
            "-Djdk.net.hosts.file=" + hosts,
            "-Dsun.net.inetaddr.negative.ttl=0");
    try {
      for (String host : List.of("grpc.test", "raft.test")) {
        awaitLog(node, "waiting until the listen address " + host + " can be resolved");
        Files.writeString(hosts, "127.0.0.1 " + host + "\n", StandardOpenOption.APPEND);
      }
      awaitLog(node, "node serves");
    } finally {
      node.destroyForcibly().waitFor();
    }
  }

  private void awaitLog(Process node, String line) {
    await()
        .atMost(SECONDS_MAX, TimeUnit.SECONDS)
        .until(() -> {
          assertThat(node.isAlive()).isTrue();
          return Files.readString(folder.resolve("log.txt")).contains(line);
        });
  }

  private Process start(String self) throws IOException {
    return start(self, "");
  }

  private Process start(String self, String settings, String... options) throws IOException {
    Path config = folder.resolve("node.yaml");
    Files.writeString(
        config,
        "node: {id: 1, dir: \"%s\"}\ncluster: {nodes: [\"%s\"]}\n%s\n"
            .formatted(folder.resolve("data"), self, settings));
    ProcessBuilder node =
        new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    node.command().addAll(FAST_START);
    node.command().addAll(List.of(options));
    node.command()
        .addAll(
            List.of(
                "-cp",
                System.getProperty("java.class.path"),
                NodeMain.class.getName(),
                "--config",
                config.toString()));
    node.environment().put("FLOTILLA_LOG", "INFO");
    node.environment().put("FLOTILLA_SECURITY_MODE", "none");
    node.environment().put("FLOTILLA_DISK_RESERVE_BYTES", "1MiB");
    return node.redirectErrorStream(true)
        .redirectOutput(folder.resolve("log.txt").toFile())
        .start();
  }
}
