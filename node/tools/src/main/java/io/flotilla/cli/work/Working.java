package io.flotilla.cli.work;

import com.google.common.base.Throwables;
import io.flotilla.cli.command.DurationConverter;
import io.flotilla.cli.command.HealthNotes;
import io.flotilla.cli.command.Interruption;
import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.output.Text;
import io.flotilla.client.ConsumerHealth;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NackException;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.WorkListener;
import io.flotilla.client.WorkOptions;
import io.flotilla.client.Worker;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One worker of the command line. The worker's threads run the commands. The command's thread
 * watches for signals, idle time and problems.
 */
final class Working implements WorkListener {

  private static final long CHECK_MS = 50;

  /** The time that a worker needs to confirm its answers and to leave. */
  private static final Duration LEAVING = Duration.ofSeconds(10);

  /** How much later than a command this process may learn of a signal that both have got. */
  private static final long SIGNAL_MS = 500;

  /**
   * When to stop.
   *
   * @param runs after this many runs
   * @param idle after this time without one
   * @param afterSignal how long commands may go on after a signal
   */
  record Limits(long runs, Duration idle, Duration afterSignal) {}

  private final WorkOptions options;
  private final Program program;
  private final Terminal terminal;
  private final Limits limits;
  private final Worker worker;
  private final AtomicLong begun = new AtomicLong();
  private final AtomicInteger running = new AtomicInteger();
  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final AtomicLong expired = new AtomicLong();
  private final CountDownLatch signalled = new CountDownLatch(1);
  private volatile long activeNanos = System.nanoTime();
  private volatile long signalNanos;
  private volatile @Nullable RuntimeException failure;

  Working(
      FlotillaClient client,
      WorkOptions options,
      Program program,
      Terminal terminal,
      Limits limits) {
    this.options = options;
    this.program = program;
    this.terminal = terminal;
    this.limits = limits;
    this.worker = client.worker(options.listener(this));
  }

  /** Works until a limit is reached or a signal comes, and then reports what was done. */
  void run(Consumer<WorkOutput> report) throws InterruptedException {
    FutureTask<Void> work = new FutureTask<>(() -> worker.run(this::handle), null);
    try (Interruption interruption = Interruption.install(limits.afterSignal().plus(LEAVING));
        worker) {
      new Thread(work, "worker").start();
      watch(work, interruption);
      RuntimeException why = failure;
      if (why != null) {
        throw why;
      }
      report.accept(new WorkOutput(acknowledged.get(), failed.get(), expired.get()));
    }
  }

  private void watch(FutureTask<Void> work, Interruption interruption) throws InterruptedException {
    HealthNotes health = new HealthNotes(terminal, "working");
    boolean greet = terminal.errIsLive();
    boolean stopping = false;
    while (!hasEnded(work)) {
      ConsumerHealth now = worker.health();
      health.check(now);
      if (now.state() != ConsumerHealth.State.WORKING || running.get() > 0) {
        activeNanos = System.nanoTime();
      }
      if (greet && now.state() == ConsumerHealth.State.WORKING) {
        greet = false;
        terminal.note("working in group \"" + options.group() + "\"; Ctrl-C ends");
      }
      if (interruption.isSignalled() && signalled.getCount() > 0) {
        onSignal();
      }
      if (!stopping && (signalled.getCount() == 0 || hasPassed(activeNanos, limits.idle()))) {
        stopping = true;
        new Thread(worker::close, "worker-close").start(); // This thread goes on watching.
      }
    }
  }

  private static boolean hasEnded(FutureTask<Void> work) throws InterruptedException {
    try {
      work.get(CHECK_MS, TimeUnit.MILLISECONDS);
      return true;
    } catch (TimeoutException notYet) {
      return false;
    } catch (ExecutionException e) {
      if (e.getCause() != null) {
        Throwables.throwIfUnchecked(e.getCause());
      }
      throw new IllegalStateException(e);
    }
  }

  private void onSignal() {
    signalNanos = System.nanoTime();
    signalled.countDown();
    if (running.get() > 0) {
      terminal.note(
          "waiting up to "
              + DurationConverter.text(limits.afterSignal())
              + " for "
              + Text.count(running.get(), "running command"));
    }
  }

  private static boolean hasPassed(long sinceNanos, Duration time) {
    return Duration.ofNanos(System.nanoTime() - sinceNanos).compareTo(time) >= 0;
  }

  private boolean isGivenUp() {
    return signalled.getCount() == 0 && hasPassed(signalNanos, limits.afterSignal());
  }

  private void handle(ReceivedEvent event) {
    long number = begun.incrementAndGet();
    if (number >= limits.runs()) {
      worker.close();
    }
    if (number > limits.runs()) {
      throw NackException.release();
    }
    running.incrementAndGet();
    long beganNanos = System.nanoTime();
    try {
      requireKeyFits(event);
      judge(event, runCommand(event));
    } catch (InterruptedException timedOutOrLost) {
      // The worker's time has begun a moment earlier. It chooses the answer itself.
      if (hasPassed(beganNanos, options.timeout().minusMillis(CHECK_MS))) {
        failed.incrementAndGet();
        terminal.note(
            "%s: attempt %d was killed, because --job-timeout is %s%s"
                .formatted(
                    event,
                    event.deliveryAttempt(),
                    DurationConverter.text(options.timeout()),
                    whatFollows(event)));
      }
      throw NackException.release();
    } finally {
      activeNanos = System.nanoTime();
      running.decrementAndGet();
    }
  }

  /** Otherwise no command could start, and the event would end every worker that gets it. */
  private void requireKeyFits(ReceivedEvent event) {
    byte[] key = event.key();
    if (key != null && key.length > Program.BASE64_KEY_BYTES_MAX) {
      String reason =
          "its key has %d bytes, and a command can get %d"
              .formatted(key.length, Program.BASE64_KEY_BYTES_MAX);
      failed.incrementAndGet();
      terminal.note(event + ": " + reason + "; it is not retried");
      throw NackException.noRetry(reason);
    }
  }

  private Program.@Nullable Exit runCommand(ReceivedEvent event) throws InterruptedException {
    try {
      Program.Exit exit = program.run(event, this::isGivenUp);
      program.requireOutput();
      return exit;
    } catch (RuntimeException notTheEventsFault) {
      failure = notTheEventsFault;
      worker.close();
      throw NackException.release();
    }
  }

  private void judge(ReceivedEvent event, Program.@Nullable Exit exit) throws InterruptedException {
    if (exit == null || endedByOurSignal(exit.code())) {
      terminal.note(event + ": its command was stopped; it will be delivered again");
      throw NackException.release();
    }
    if (exit.code() != 0) {
      failed.incrementAndGet();
      terminal.note(
          "%s: attempt %d failed with exit code %d%s"
              .formatted(event, event.deliveryAttempt(), exit.code(), whatFollows(event)));
      throw NackException.retry(
          exit.lastError().isEmpty() ? "exit code " + exit.code() : exit.lastError());
    }
  }

  /** Service managers send SIGTERM to all processes, and some programs undo ignoring SIGINT. */
  private boolean endedByOurSignal(int code) throws InterruptedException {
    return (code == 130 || code == 143) && signalled.await(SIGNAL_MS, TimeUnit.MILLISECONDS);
  }

  /** Only the cluster knows if an attempt was the last: a lost lease need not count as one. */
  private String whatFollows(ReceivedEvent event) {
    if (event.deliveryAttempt() < options.maxAttempts()) {
      return "; it will be retried";
    }
    return options.deadLetterTopic().isEmpty()
        ? "; see whether it is parked: flotilla group jobs " + options.group()
        : "; after its last attempt it goes to " + options.deadLetterTopic();
  }

  @Override
  public void acknowledged(ReceivedEvent event) {
    acknowledged.incrementAndGet();
  }

  @Override
  public void expired(ReceivedEvent event) {
    expired.incrementAndGet();
    terminal.note(
        "%s: its lease was lost during attempt %d; another worker may get it"
            .formatted(event, event.deliveryAttempt()));
  }

  @Override
  public void missing(String topic, String similar) {
    terminal.note(
        "there is no topic "
            + topic
            + " yet; "
            + (similar.isEmpty() ? "" : "did you mean " + similar + "? ")
            + (topic.equals(options.deadLetterTopic()) ? "Parked events wait for it" : "Waiting"));
  }
}
