package io.flotilla.cli.command;

import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.output.Text;
import java.util.concurrent.TimeUnit;

/**
 * Shows the progress of replica moves or a restore. On a terminal it updates one line. Otherwise it
 * prints a line for each change. Confined to the main thread.
 */
public final class Progress implements AutoCloseable {

  private static final long ASK_EVERY_MS = 1_000;

  private final Terminal terminal;
  private String lastLine = "";
  private long pauseMs = ASK_EVERY_MS / 8; // Short work ends without a long wait.

  public Progress(Terminal terminal) {
    this.terminal = terminal;
  }

  /**
   * Shows progress, and sleeps until the next poll.
   *
   * @param obstacle why the work is blocked; empty if it is not
   */
  public void showAndPause(String left, String obstacle) throws InterruptedException {
    show(obstacle.isEmpty() ? left : left + "; waits: " + obstacle);
    TimeUnit.MILLISECONDS.sleep(pauseMs);
    pauseMs = Math.min(ASK_EVERY_MS, 2 * pauseMs);
  }

  /** Shows progress. */
  public void show(String text) {
    String line = Text.printable(text);
    if (!terminal.errIsLive() && !line.equals(lastLine)) {
      terminal.note(line);
    }
    lastLine = line;
    terminal.progress(line);
  }

  @Override
  public void close() {
    terminal.progress("");
  }
}
