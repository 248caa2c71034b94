package io.flotilla.cli.work;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** The death of the worker's process closes the watchdog's input, as closing it does. */
class WatchdogTest {
  @Test
  void itKillsTheRunningCommandsWithTheirChildrenAndNoOthers() throws Exception {
    Process running = new ProcessBuilder("sh", "-c", "sleep 600 & echo $!; wait").start();
    Process other = new ProcessBuilder("sleep", "600").start();
    Path child = Path.of("/proc", running.inputReader().readLine(), "cwd");
    try {
      try (Watchdog watchdog = new Watchdog()) {
        watchdog.add(other);
        watchdog.add(running);
        watchdog.remove(other);
      }

      await().until(() -> !running.isAlive() && !Files.exists(child));
      assertThat(other.isAlive()).isTrue();
    } finally {
      running.destroyForcibly();
      other.destroyForcibly();
    }
  }
}
