package io.flotilla.cli.command;

import io.flotilla.cli.output.Terminal;
import io.flotilla.client.ConsumerHealth;
import java.time.Duration;

/**
 * Notes when a consumer cannot work, and when it can again. The command line does not show the
 * client's log. Confined to the command's thread.
 */
public final class HealthNotes {

  /** Shorter problems, such as an election, get no note. */
  private static final Duration QUIET = Duration.ofSeconds(3);

  private final Terminal terminal;
  private final String activity;
  private boolean noted;

  /**
   * @param activity what goes on after a problem, such as "reading"
   */
  public HealthNotes(Terminal terminal, String activity) {
    this.activity = activity;
    this.terminal = terminal;
  }

  public void check(ConsumerHealth health) {
    if (!noted && health.duration().compareTo(QUIET) >= 0) {
      noted = true;
      terminal.note("warning: " + health.problem());
    } else if (noted && health.state() == ConsumerHealth.State.WORKING) {
      noted = false;
      terminal.note("note: " + activity + " again");
    }
  }
}
