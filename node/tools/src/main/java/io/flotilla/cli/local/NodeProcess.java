package io.flotilla.cli.local;

import io.flotilla.cli.error.CliException;
import io.flotilla.cli.settings.Logins;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A node that runs as a child process, with its output in {@code log.txt} and its process id in
 * {@code pid}. Thread-safe. It never outlives its parent, as long as {@link #terminate} or {@link
 * #kill} is called.
 */
public final class NodeProcess {

  private static final long STOP_SECONDS = 60;
  private static final int LOG_TAIL_LINES = 12;

  private final NodeAddresses place;
  private final Path log;
  private final Process process;

  private NodeProcess(NodeAddresses place, Path log, Process process) {
    this.place = place;
    this.log = log;
    this.process = process;
  }

  /** Starts a node of the folder. Throws if it is already running or its ports are in use. */
  public static NodeProcess start(
      ClusterFolder cluster, NodeAddresses place, Map<String, String> environment)
      throws IOException {
    refuseIfRunning(cluster, place);
    Ports.requireFree(
        place,
        "end that process; " + cluster.path() + " keeps its ports, another --data has others");
    Path config = cluster.configure(place, environment);
    Path log = cluster.log(place);
    ProcessBuilder builder =
        new ProcessBuilder(NodeJvm.command(config, environment))
            .directory(cluster.folder(place).toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    // This variable names the file of another cluster, which the user's commands connect to.
    builder.environment().remove(Logins.CLUSTER_FILE);
    Logins.NODE_FILES.forEach(builder.environment()::remove);
    builder.environment().remove(KafkaPortOption.VARIABLE); // Each node has its own port.
    Process process = builder.start();
    process.getOutputStream().close();
    LogRotation.watch(log, process);
    NodeProcess node = new NodeProcess(place, log, process);
    Files.writeString(cluster.pid(place), process.pid() + " " + started(process.toHandle()) + "\n");
    return node;
  }

  static void refuseIfRunning(ClusterFolder cluster, NodeAddresses place) throws IOException {
    Optional<ProcessHandle> running = running(cluster.pid(place));
    if (running.isPresent()) {
      throw CliException.local(
          "cannot start node " + place.id() + " of " + cluster.path() + ": it runs already",
          "its process is " + running.get().pid() + " and listens at " + place.address(),
          "use it (-s " + place.address() + "), or end it first: kill " + running.get().pid());
    }
  }

  /** The running process whose id is in the file. The start time detects a reused process id. */
  private static Optional<ProcessHandle> running(Path pidFile) throws IOException {
    if (!Files.exists(pidFile)) {
      return Optional.empty();
    }
    String[] words = Files.readString(pidFile).strip().split(" ", -1);
    try {
      return ProcessHandle.of(Long.parseLong(words[0]))
          .filter(ProcessHandle::isAlive)
          .filter(handle -> words.length < 2 || started(handle) == Long.parseLong(words[1]));
    } catch (NumberFormatException unreadable) {
      return Optional.empty(); // Truncated by a crash; the port check decides.
    }
  }

  private static long started(ProcessHandle handle) {
    return handle.info().startInstant().map(Instant::toEpochMilli).orElse(0L);
  }

  public NodeAddresses place() {
    return place;
  }

  public long pid() {
    return process.pid();
  }

  public boolean alive() {
    return process.isAlive();
  }

  /** Completes with the exit code when the process exits. */
  public CompletableFuture<Integer> ended() {
    return process.onExit().thenApply(Process::exitValue);
  }

  /** Sends SIGTERM without waiting. */
  public void terminate() {
    process.destroy();
  }

  /** Waits until the process exits, and kills it after a minute. */
  public void awaitEnd() throws InterruptedException {
    if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
      kill();
    }
  }

  /** Sends SIGKILL and waits until the process exits. */
  public void kill() throws InterruptedException {
    killNow();
    process.waitFor();
  }

  /** Sends SIGKILL without waiting. */
  void killNow() {
    process.destroyForcibly();
  }

  /** The end of the node's log. */
  public String logTail() {
    try {
      List<String> lines = Files.readAllLines(log);
      int first = Math.max(0, lines.size() - LOG_TAIL_LINES);
      return String.join("\n", lines.subList(first, lines.size()));
    } catch (IOException e) {
      return "(" + log + " cannot be read: " + e.getMessage() + ")";
    }
  }
}
