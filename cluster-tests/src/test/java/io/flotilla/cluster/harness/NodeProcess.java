package io.flotilla.cluster.harness;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.junit.FatalNodeErrors;
import io.flotilla.node.config.FreePorts;
import io.flotilla.node.store.Folders;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One node in its own process: its folder, configuration, log and lifecycle. Confined to the test's
 * thread, except the two kill methods, which the shutdown hook also calls. Output is appended to
 * one file across restarts, so that a report shows what happened before a crash.
 */
public final class NodeProcess {
  /** Less than a stopping node waits for a silent one. GracefulStopTest checks the real target. */
  public static final Duration TERMINATE_MAX = Duration.ofSeconds(20);

  /** In a node that starts under load, one JIT thread would compete with 30 busy ones. */
  public static final String MORE_JIT_THREADS = "-XX:CICompilerCount=16";

  private static final int NODES_MAX = 5;

  /** The last words of the node, or of Java. */
  private static final Pattern FATAL =
      Pattern.compile(
          "(node stops immediately|Terminating due to|A fatal error has been detected).*",
          Pattern.DOTALL);

  private static final List<String> JAVA_OPTS =
      Stream.of(System.getProperty("flotilla.node.java-opts", "").split(" "))
          .filter(option -> !option.isEmpty())
          .toList();

  private final int id;
  private final String host;
  private final int clientPort;
  private final Path folder;
  private final NodeLaunch launch;
  private List<String> clusterNodes = List.of();
  private List<String> arguments = List.of();
  private String extraYaml = "";
  private int kafkaPort;
  private volatile @Nullable Process process;
  private volatile boolean paused;
  private volatile boolean mayFail;
  private volatile long logBytesAtStart;

  NodeProcess(int id, String host, int clientPort, Path folder, NodeLaunch launch) {
    this.id = id;
    this.host = host;
    this.clientPort = clientPort;
    this.folder = folder;
    this.launch = launch;
  }

  /** Writes the configuration. */
  void configure(List<String> clusterNodes, String extraYaml) {
    this.clusterNodes = List.copyOf(clusterNodes);
    this.extraYaml = extraYaml;
    String nodes = "\"" + String.join("\", \"", clusterNodes) + "\"";
    String yaml =
        """
        node: {id: %d, dir: "%s"}
        cluster:
          nodes: [%s]
        security.mode: %s
        %s\
        """
            .formatted(id, data(), nodes, clusterFile() == null ? "none" : "enforce", extraYaml);
    write(yaml);
  }

  /** Adds to this node's configuration, from the next start on. */
  public void addSettings(String yaml) {
    configure(clusterNodes, extraYaml + yaml + "\n");
  }

  /** Gives it a port for Kafka clients, from the next start on. */
  public void openKafkaPort() {
    kafkaPort = FreePorts.take();
  }

  public boolean hasKafkaPort() {
    return kafkaPort != 0;
  }

  /** Its address for Kafka clients. */
  public String kafkaServer() {
    assertThat(kafkaPort).as("the Kafka port of node %d: call withKafka()", id).isPositive();
    return host + ":" + kafkaPort;
  }

  /** The cluster file in its settings; null if the node is unsecured. */
  @Nullable Path clusterFile() {
    String[] parts = extraYaml.split("security.cluster-file: ", 2);
    return parts.length < 2 ? null : Path.of(parts[1].split("\n", 2)[0]);
  }

  private void write(String yaml) {
    try {
      Files.createDirectories(folder);
      Files.writeString(config(), yaml);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Changes its port for other nodes from the next start on. They are not notified. */
  public void moveRaftPort() {
    assertThat(isRunning()).as("node %d runs: stop it first", id).isFalse();
    configure(with(address(FreePorts.take())), extraYaml);
  }

  /** The node list of its configuration, with itself at this address. */
  private List<String> with(String address) {
    List<String> all = new ArrayList<>(clusterNodes);
    all.removeIf(other -> other.startsWith(id + "@"));
    all.add(address);
    return all;
  }

  public int raftPort() {
    String own =
        clusterNodes.stream().filter(one -> one.startsWith(id + "@")).findAny().orElseThrow();
    return Integer.parseInt(own.substring(own.lastIndexOf(':') + 1));
  }

  private String address(int raftPort) {
    return id + "@" + host + ":" + clientPort + ":" + raftPort;
  }

  /**
   * Creates another node on the same machine, not started, with an empty disk. Its configuration
   * lists it as a cluster member, but those of the other nodes do not.
   *
   * @param strangerId may already be in use
   */
  NodeProcess stranger(int strangerId, Path home) {
    List<Integer> ports = FreePorts.take(4);
    NodeProcess stranger = new NodeProcess(strangerId, host, ports.get(0), home, launch);
    stranger.clusterNodes = clusterNodes;
    List<String> named = stranger.with(stranger.address(ports.get(1)));
    if (named.size() > NODES_MAX) {
      named.remove(0);
    } else if (named.size() % 2 == 0) { // A configuration lists 1, 3 or 5 nodes.
      named.add((strangerId + 1) + "@" + host + ":" + ports.get(2) + ":" + ports.get(3));
    }
    stranger.configure(named, "");
    return stranger;
  }

  /** Another node with the same settings, not started. It is told neither its id nor the nodes. */
  NodeProcess joiner(int expectedId, Path home, String servers) {
    List<Integer> ports = FreePorts.take(2);
    NodeProcess joiner = new NodeProcess(expectedId, host, ports.get(0), home, launch);
    joiner.arguments = List.of("--join", servers, "--data", joiner.data().toString());
    joiner.write(
        "grpc.port: %d\nraft.port: %d\nsecurity.mode: none\n%s"
            .formatted(ports.get(0), ports.get(1), extraYaml));
    if (kafkaPort != 0) {
      joiner.openKafkaPort();
    }
    return joiner;
  }

  /** Starts it and returns at once. */
  public void start() {
    assertThat(isRunning()).as("node %d runs already", id).isFalse();
    reportFatalError();
    mayFail = false;
    logBytesAtStart = log().toFile().length();
    List<String> command = new ArrayList<>(launch.prefix());
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx384m", "-XX:ActiveProcessorCount=2"));
    command.addAll(List.of("-XX:+ExitOnOutOfMemoryError", "-XX:-HeapDumpOnOutOfMemoryError"));
    command.addAll(Build.cacheFlags());
    command.addAll(JAVA_OPTS);
    command.addAll(Coverage.AGENT);
    command.addAll(List.of("-cp", Build.classPath()));
    command.addAll(launch.javaOptions()); // May set another class path: the last one wins.
    command.addAll(List.of("io.flotilla.launcher.NodeMain", "--config", config().toString()));
    command.addAll(arguments);
    ProcessBuilder builder = new ProcessBuilder(command).directory(folder.toFile());
    builder.environment().putAll(launch.environment());
    if (kafkaPort != 0) {
      builder.environment().put("FLOTILLA_KAFKA_PORT", "" + kafkaPort);
    }
    builder.redirectErrorStream(true);
    try {
      process = builder.redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile())).start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    paused = false;
  }

  /** SIGKILL to it and to everything it started: returns when the process is gone. */
  public void kill() {
    Process running = process;
    if (running != null) {
      signalKill();
      boolean gone = waitFor(running, SOON);
      assertThat(gone).as("node %d is gone after SIGKILL", id).isTrue();
    }
    paused = false;
    reportFatalError();
  }

  /** Until its next start, a fatal error is what the test asks for. */
  void mayFail() {
    mayFail = true;
  }

  /** Fails the test if the process has ended with a fatal error that the test did not expect. */
  void reportFatalError() {
    if (process == null || isRunning() || mayFail) {
      return;
    }
    mayFail = true;
    try (InputStream in = Files.newInputStream(log())) {
      in.skipNBytes(logBytesAtStart);
      Matcher fatal = FATAL.matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8));
      if (fatal.find()) {
        FatalNodeErrors.add("node " + id + ": " + fatal.group());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** SIGKILL without waiting. */
  void signalKill() {
    Process running = process;
    if (running != null) {
      running.descendants().forEach(ProcessHandle::destroyForcibly);
      running.destroyForcibly();
    }
  }

  /** SIGTERM: returns when the process has ended with exit code 0, in time. */
  public Duration terminate(Duration within) {
    Process running = running();
    long begin = System.nanoTime();
    running.destroy();
    boolean ended = waitFor(running, within);
    assertThat(ended).as("node %d ended within %s of SIGTERM", id, within).isTrue();
    assertThat(running.exitValue()).as("exit code of node %d after SIGTERM", id).isZero();
    reportFatalError();
    return Duration.ofNanos(System.nanoTime() - begin);
  }

  /** SIGSTOP: returns when the kernel has stopped the process. */
  void pause() {
    signal("-STOP");
    Await.until("node " + id + " is stopped", SOON, () -> state() == 'T');
    paused = true;
  }

  /** SIGCONT. */
  void resume() {
    signal("-CONT");
    paused = false;
  }

  /** The process exists (paused or not). */
  public boolean isRunning() {
    Process current = process;
    return current != null && current.isAlive();
  }

  /** The process exists and is not paused. */
  public boolean isResponsive() {
    return isRunning() && !paused;
  }

  /** Threads of the process. */
  public int threads() {
    return Integer.parseInt(procStatus("Threads:"));
  }

  /** Resident memory, in KiB. */
  public long residentKib() {
    return Long.parseLong(procStatus("VmRSS:").replace("kB", "").trim());
  }

  /** Bytes of objects that are alive on its heap, after a full collection. */
  public long liveHeapBytes() {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    Script.Result histogram =
        Script.in(folder).run(SOON, jcmd, Long.toString(pid()), "GC.class_histogram");
    assertThat(histogram.lastLine()).as(histogram.output()).startsWith("Total");
    return Long.parseLong(List.of(histogram.lastLine().trim().split("\\s+", -1)).get(2));
  }

  /** Deletes its data; its configuration and its log stay. */
  void wipe() {
    assertThat(isRunning()).as("node %d runs: kill it first", id).isFalse();
    Folders.delete(data());
  }

  /** Corrupts its data as a disk might. */
  void corrupt(Corruption corruption) {
    assertThat(isRunning()).as("node %d runs: kill it first", id).isFalse();
    corruption.in(data());
  }

  /** Where it keeps its data. */
  public Path data() {
    return folder.resolve("data");
  }

  /** Bytes of the largest of its Raft logs. */
  public long largestRaftLog() throws IOException {
    long largest = 0;
    try (Stream<Path> groups = Files.list(data().resolve("raft/groups"))) {
      for (Path group : groups.toList()) {
        try (Stream<Path> files = Files.list(group.resolve("current"))) {
          largest = Math.max(largest, files.mapToLong(file -> file.toFile().length()).sum());
        }
      }
    }
    return largest;
  }

  /** The last lines of its log, oldest first. */
  public List<String> lastLogLines(int count) throws IOException {
    if (!Files.exists(log())) {
      return List.of();
    }
    List<String> lines = Files.readAllLines(log(), StandardCharsets.UTF_8);
    return lines.subList(Math.max(0, lines.size() - count), lines.size());
  }

  public int id() {
    return id;
  }

  public int clientPort() {
    return clientPort;
  }

  /** Where clients and other nodes find it. */
  public String host() {
    return host;
  }

  /** Everything of this node: configuration, log, data. */
  public Path folder() {
    return folder;
  }

  /** Waits until it has ended by itself; returns its exit code. */
  public int awaitEnd(Duration atMost) {
    Process ending = process;
    if (ending == null) {
      throw new IllegalStateException("node " + id + " was never started");
    }
    mayFail();
    assertThat(waitFor(ending, atMost)).as("node %d ends by itself", id).isTrue();
    return ending.exitValue();
  }

  /** The node's log output. */
  public Path log() {
    return folder.resolve("node.log");
  }

  /** The operating system's id of the running process. */
  public long pid() {
    return running().pid();
  }

  /** The root of the source tree, as set by the build. */
  public static Path home() {
    String home = System.getProperty("flotilla.home");
    if (home == null) {
      throw new IllegalStateException("flotilla.home is not set: run by Maven, or with -D");
    }
    return Path.of(home);
  }

  /** Its configuration file. */
  public Path config() {
    return folder.resolve("node.yaml");
  }

  private Process running() {
    Process current = process;
    if (current == null || !current.isAlive()) {
      throw new IllegalStateException("node " + id + " does not run");
    }
    return current;
  }

  private void signal(String signal) {
    try {
      Process kill = new ProcessBuilder("kill", signal, Long.toString(pid())).inheritIO().start();
      boolean ended = waitFor(kill, SOON);
      assertThat(ended && kill.exitValue() == 0).as("kill %s node %d", signal, id).isTrue();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private char state() {
    return procStatus("State:").charAt(0);
  }

  private String procStatus(String field) {
    try (var lines = Files.lines(Path.of("/proc", Long.toString(pid()), "status"))) {
      return lines
          .filter(line -> line.startsWith(field))
          .findFirst()
          .orElseThrow()
          .substring(field.length())
          .trim();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean waitFor(Process process, Duration atMost) {
    try {
      return process.waitFor(atMost.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for a process", e);
    }
  }
}
