package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;

/** A shell command that runs beside a test. Closing it ends all that it has started. */
final class Program implements AutoCloseable {
  static final Path HOME = Path.of("").toAbsolutePath().getParent();
  private static final Duration RUN_MAX = Duration.ofMinutes(2);

  private final String command;
  private final Path output;
  private final Path errors;
  private final Process process;

  Program(Path folder, Map<String, String> variables, String command) throws IOException {
    this.command = command;
    output = Files.createTempFile(folder, "output", ".txt");
    errors = Files.createTempFile(folder, "errors", ".txt");
    ProcessBuilder builder = new ProcessBuilder("bash", "-ec", command).directory(folder.toFile());
    builder.environment().putAll(variables);
    builder.environment().put("REPOSITORY", HOME.toString());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    process = builder.redirectOutput(output.toFile()).redirectError(errors.toFile()).start();
  }

  /** Runs a command that must succeed. Returns its standard output. */
  static List<String> run(Path folder, Map<String, String> variables, String command)
      throws Exception {
    try (Program program = new Program(folder, variables, command)) {
      return program.awaitSuccess();
    }
  }

  /** Skips the test with a message if the probe fails. In CI, which installs all, it fails. */
  static void assume(Path folder, String probe) throws Exception {
    try (Program program = new Program(folder, Map.of(), probe)) {
      if (program.process.waitFor() != 0) {
        System.out.println("SKIPPED: a tool is missing: " + program);
        assertThat(System.getenv("CI")).as("CI must have it: %s", program).isNotEqualTo("true");
        Assumptions.abort(probe + " failed");
      }
    }
  }

  /** A command that copies the libraries of a pom in the repository into the folder lib. */
  static String fetch(String pom) {
    return "mvn -q -B -ntp dependency:copy-dependencies -DincludeScope=runtime"
        + " -DoutputDirectory=\"$PWD/lib\" -f \"$REPOSITORY\"/"
        + pom;
  }

  void awaitLines(int count) {
    awaitWhileRunning(() -> Files.readAllLines(output).size() >= count);
  }

  void awaitWhileRunning(Callable<Boolean> condition) {
    await(command).atMost(RUN_MAX).until(() -> !process.isAlive() || condition.call());
    assertThat(process.isAlive()).as("still running: %s", this).isTrue();
  }

  List<String> awaitSuccess() throws Exception {
    assertThat(process.waitFor(RUN_MAX.toSeconds(), TimeUnit.SECONDS))
        .as("has ended: %s", this)
        .isTrue();
    assertThat(process.exitValue()).as("%s", this).isZero();
    return Files.readAllLines(output);
  }

  @Override
  public String toString() {
    try {
      return command + "\n" + Files.readString(errors) + Files.readString(output);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly().onExit().join();
  }
}
