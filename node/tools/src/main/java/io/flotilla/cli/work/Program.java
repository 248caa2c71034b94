package io.flotilla.cli.work;

import io.flotilla.cli.error.CliException;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Terminal;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.task.TaskThread;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Runs the user's command for an event, and passes its output on in whole lines. Thread-safe. */
final class Program {

  /**
   * A terminal sends Ctrl-C to the commands, too, so a shell makes them ignore it. The shell also
   * sets the key, because Java would replace bytes that the locale does not have.
   */
  private static final String SHELL =
      "trap '' INT; if [ -n \"$1\" ]; then FLOTILLA_KEY=$(printf %b \"$1\");"
          + " export FLOTILLA_KEY=\"${FLOTILLA_KEY%.}\"; fi; shift; exec \"$@\"";

  /** The shell's own errors begin with this name. */
  private static final String SHELL_NAME = "flotilla-work";

  /** A longer key would exceed the length of an argument. */
  private static final int KEY_BYTES_MAX = 16 << 10;

  /** A variable's length is limited, too. Only Kafka's clients can publish a longer key. */
  static final int BASE64_KEY_BYTES_MAX = 64 << 10;

  private static final long CHECK_MS = 100;

  /**
   * How a run has ended.
   *
   * @param lastError the last line of standard error that is not blank; may be empty
   */
  record Exit(int code, String lastError) {}

  private final List<String> command;
  private final Watchdog watchdog;
  private final Terminal terminal;
  private final boolean ownsOut;
  private final Executor pipes = Executors.newCachedThreadPool(TaskThread.daemons("command-pipe"));
  private volatile @Nullable RuntimeException outputFailure;

  Program(List<String> command, Watchdog watchdog, Printer printer) {
    this.watchdog = watchdog;
    this.command = command;
    this.terminal = printer.terminal();
    this.ownsOut = !printer.format().structured();
  }

  /**
   * Runs the command. Kills it and its descendants if the thread is interrupted, or gives up.
   *
   * @return null if it was given up
   * @throws CliException if it cannot be started
   */
  @Nullable Exit run(ReceivedEvent event, BooleanSupplier givenUp) throws InterruptedException {
    Process process = start(event);
    watchdog.add(process);
    try {
      Lines out = new Lines(process.getInputStream(), ownsOut ? this::toOut : this::toErr);
      Lines err = new Lines(process.getErrorStream(), this::toErr);
      pipes.execute(out);
      pipes.execute(err);
      pipes.execute(() -> feed(process, event.value()));
      while (!process.waitFor(CHECK_MS, TimeUnit.MILLISECONDS)) {
        if (givenUp.getAsBoolean()) {
          return null;
        }
      }
      out.await();
      err.await();
      int code = process.exitValue();
      if ((code == 126 || code == 127) && err.last().startsWith(SHELL_NAME + ":")) {
        throw notStarted(
            code == 126
                ? "it is not executable"
                : "it does not exist, or its interpreter does not");
      }
      return new Exit(code, err.last());
    } finally {
      kill(process);
      watchdog.remove(process);
    }
  }

  private Process start(ReceivedEvent event) {
    byte[] key = event.key();
    List<String> words = new ArrayList<>(List.of("/bin/sh", "-c", SHELL, SHELL_NAME, escaped(key)));
    words.addAll(command);
    ProcessBuilder builder = new ProcessBuilder(words);
    Map<String, String> variables = builder.environment();
    variables.keySet().removeAll(List.of("FLOTILLA_KEY", "FLOTILLA_KEY_BASE64"));
    if (key != null) {
      variables.put("FLOTILLA_KEY_BASE64", Base64.getEncoder().encodeToString(key));
    }
    variables.put("FLOTILLA_TOPIC", event.topic());
    variables.put("FLOTILLA_PARTITION", String.valueOf(event.partition()));
    variables.put("FLOTILLA_OFFSET", String.valueOf(event.offset()));
    variables.put("FLOTILLA_ATTEMPT", String.valueOf(event.deliveryAttempt()));
    try {
      return builder.start();
    } catch (IOException e) {
      throw notStarted(String.valueOf(e.getMessage()));
    }
  }

  /**
   * The key for printf, and a dot that keeps its last newline. Empty if no variable can hold it.
   */
  private static String escaped(byte @Nullable [] key) {
    if (key == null || key.length > KEY_BYTES_MAX) {
      return "";
    }
    StringBuilder text = new StringBuilder();
    for (byte each : key) {
      if (each == 0) {
        return "";
      }
      text.append("\\0").append(Integer.toOctalString(each & 0xff));
    }
    return text.append('.').toString();
  }

  private CliException notStarted(String because) {
    return CliException.local(
        "cannot start \"" + command.get(0) + "\"",
        because,
        "correct the command; no event has lost an attempt. For a shell line: -- sh -c 'LINE'");
  }

  private static void feed(Process process, byte @Nullable [] value) {
    try (OutputStream in = process.getOutputStream()) {
      if (value != null) {
        in.write(value);
      }
    } catch (IOException notRead) {
      // A command need not read its input. Its exit code decides.
    }
  }

  private static void kill(Process process) {
    if (process.isAlive()) {
      List<ProcessHandle> descendants = process.descendants().toList();
      process.toHandle().destroyForcibly();
      descendants.forEach(ProcessHandle::destroyForcibly);
      process.onExit().join(); // The key's next event must not run beside it.
    }
  }

  private void toOut(byte[] line) {
    try {
      terminal.write(line);
      terminal.flush();
    } catch (RuntimeException e) {
      outputFailure = e;
    }
  }

  private void toErr(byte[] line) {
    String text = new String(line, StandardCharsets.UTF_8).stripTrailing();
    if (!text.startsWith(SHELL_NAME + ":")) {
      terminal.note(text);
    }
  }

  /** Throws if standard output could not be written. */
  void requireOutput() {
    RuntimeException failure = outputFailure;
    if (failure != null) {
      throw failure;
    }
  }
}
