package io.flotilla.cli.work;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/**
 * Kills the running commands if this process is killed. They would otherwise go on beside the next
 * attempts of their events. A shell keeps the list of their process ids, and acts when its input
 * ends. Thread-safe.
 */
final class Watchdog implements AutoCloseable {
  private static final String SCRIPT =
      """
      trap '' HUP INT TERM
      end() {
        kill -STOP "$1"
        for child in $(cat /proc/"$1"/task/*/children || pgrep -P "$1"); do end "$child"; done
        kill -KILL "$1"
      }
      all=' '
      while read -r change pid; do
        if [ "$change" = + ]; then all="$all$pid "; else all="${all%% $pid *} ${all#* $pid }"; fi
      done
      for pid in $all; do end "$pid"; done
      """;

  private final PrintStream shell;

  Watchdog() throws IOException {
    Process process =
        new ProcessBuilder("/bin/sh", "-c", SCRIPT)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    shell = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
  }

  void add(Process command) {
    shell.println("+ " + command.pid());
  }

  void remove(Process command) {
    shell.println("- " + command.pid());
  }

  @Override
  public void close() {
    shell.close();
  }
}
