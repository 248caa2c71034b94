package io.flotilla.cli.command;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Handles Ctrl-C and SIGTERM for a command that has to clean up. The command's thread polls {@link
 * #isSignalled}, cleans up, and calls {@link #close}. A shutdown hook waits for that with a
 * timeout, since the thread may be blocked on a pipe. The exit code is 130 after Ctrl-C and 143
 * after SIGTERM.
 */
public final class Interruption implements AutoCloseable {

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

  private final CountDownLatch finished = new CountDownLatch(1);
  private final Duration stopTimeout;
  private volatile boolean came;

  private Interruption(Duration stopTimeout) {
    this.stopTimeout = stopTimeout;
  }

  /** Installs the shutdown hook. */
  public static Interruption install() {
    return install(STOP_TIMEOUT);
  }

  /** The same, for a command that needs this long to clean up. */
  public static Interruption install(Duration stopTimeout) {
    Interruption interruption = new Interruption(stopTimeout);
    Runtime.getRuntime().addShutdownHook(new Thread(interruption::onSignal, "interruption"));
    return interruption;
  }

  private void onSignal() {
    came = true;
    try {
      var unused = finished.await(stopTimeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Whether the signal has arrived, so the command must stop. */
  public boolean isSignalled() {
    return came;
  }

  /** Signals that the command has finished. */
  @Override
  public void close() {
    finished.countDown();
  }
}
