package io.flotilla.cli.command;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Handles Ctrl-C and SIGTERM for a command that has to clean up. Its thread checks {@link #came},
 * finishes, and closes this. The process waits for that with a timeout, since the thread may be
 * blocked on a pipe. Its exit code is 130, or 143.
 */
public final class Interruption implements AutoCloseable {

  private static final Duration PATIENCE = Duration.ofSeconds(5);

  private final CountDownLatch finished = new CountDownLatch(1);
  private volatile boolean came;

  private Interruption() {}

  /** Heeded from now on. */
  public static Interruption heeded() {
    Interruption interruption = new Interruption();
    Runtime.getRuntime().addShutdownHook(new Thread(interruption::come, "interruption"));
    return interruption;
  }

  private void come() {
    came = true;
    try {
      var unused = finished.await(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** The command is to end now. */
  public boolean came() {
    return came;
  }

  /** It has finished. */
  @Override
  public void close() {
    finished.countDown();
  }
}
