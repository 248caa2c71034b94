package io.flotilla.cli.demo;

import io.flotilla.cli.error.CliException;
import io.flotilla.cli.local.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Three processes of {@code flotilla work}. Their command appends each notification to a file.
 * {@link #close} ends them, also from a shutdown hook. Thread-safe.
 */
final class DemoWorkers implements AutoCloseable {

  static final String DEAD_LETTERS = "undeliverable";

  private static final int WORKERS = 3;
  private static final String GROUP = "senders";
  private static final Duration JOIN_LIMIT = Duration.ofMinutes(2);

  private static final String ARGUMENTS =
      "work %s --group %s --concurrency 2 --max-attempts 3 --dead-letter-topic %s"
          .formatted(DemoEvents.TOPIC, GROUP, DEAD_LETTERS);

  private static final String SEND =
      """
      read -r number text
      if [ -z "$text" ]; then
        echo "attempt $FLOTILLA_ATTEMPT at number $number for $FLOTILLA_KEY has failed;\
       only this user waits" >>failed.txt
        echo "it has no text" >&2
        exit 1
      fi
      sleep 0.4
      echo "$FLOTILLA_KEY $number" >>sent.txt
      """;

  /** A notification, by its user and its number. */
  record Sent(String user, int number) {
    static Sent parse(String line) {
      String[] words = line.split(" ", 3);
      return new Sent(words[0], Integer.parseInt(words[1]));
    }
  }

  private final DemoCluster demo;
  private final Path folder;
  private final List<Process> running = new CopyOnWriteArrayList<>();

  DemoWorkers(DemoCluster demo) throws IOException {
    this.demo = demo;
    this.folder = Files.createDirectory(demo.folder.path().resolve("workers"));
    Files.createFile(folder.resolve("sent.txt"));
    Files.writeString(folder.resolve("send.sh"), SEND);
    Files.createFile(folder.resolve("failed.txt"));
    Runtime.getRuntime().addShutdownHook(new Thread(this::close, "stop-workers"));
  }

  /** Starts the workers, and waits until all have joined. */
  void start() throws IOException {
    demo.print("starting three workers, each with:");
    demo.print(
        "  flotilla "
            + ARGUMENTS.replace(" --max", " \\\n" + " ".repeat(13) + "--max")
            + " -- sh send.sh");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), "io.flotilla.cli.Main"));
    command.addAll(List.of(ARGUMENTS.split(" ", -1)));
    command.addAll(List.of("--server", demo.folder.servers(), "--", "sh", "send.sh"));
    for (int worker = 1; worker <= WORKERS; worker++) {
      ProcessBuilder builder =
          new ProcessBuilder(command)
              .directory(folder.toFile())
              .redirectErrorStream(true)
              .redirectOutput(folder.resolve("log-" + worker + ".txt").toFile());
      // These variables are meant for the user's own cluster.
      builder.environment().keySet().removeIf(name -> name.startsWith("FLOTILLA_"));
      running.add(builder.start());
    }
    Await.until(
        "the workers have joined",
        JOIN_LIMIT,
        () -> {
          requireAlive();
          return demo.client.admin().describeGroup(GROUP).members().size() == WORKERS;
        });
  }

  void requireAlive() {
    if (!running.stream().allMatch(Process::isAlive)) {
      throw CliException.local(
          "a worker has ended", "its log says why", "look at " + folder.resolve("log-*.txt"));
    }
  }

  void killFirst() throws InterruptedException {
    running.remove(0).destroyForcibly().waitFor();
  }

  /** The notifications in the order in which they were sent. */
  List<Sent> sent() {
    return lines("sent.txt").stream().map(Sent::parse).toList();
  }

  /** A line for each failed attempt. */
  List<String> failures() {
    return lines("failed.txt");
  }

  private List<String> lines(String file) {
    try {
      String text = Files.readString(folder.resolve(file));
      return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    running.forEach(Process::destroyForcibly);
    running.forEach(process -> process.onExit().join());
  }
}
