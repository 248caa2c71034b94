package io.flotilla.cli.bench;

import io.flotilla.client.Event;
import io.flotilla.client.Position;
import io.flotilla.client.Producer;
import io.flotilla.task.TaskThread;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;

/**
 * Publishes from several producers, each on its own thread, until it is closed. In a closed loop,
 * it publishes as fast as acknowledgements arrive, with a limit on events in flight. Latency is
 * then the duration of one publish. In an open loop, it publishes at a fixed rate. Latency then
 * starts at the event's scheduled time, so it includes waiting behind a slow event. This avoids Gil
 * Tene's "coordinated omission". Thread-safe.
 */
public final class LoadGenerator implements AutoCloseable {

  /** The limit of events in flight in an open loop. It only bounds memory. */
  private static final int OPEN_IN_FLIGHT_MAX = 200_000;

  /** Longer latencies are recorded as this value. */
  private static final long MICROS_MAX = TimeUnit.MINUTES.toMicros(5);

  /**
   * The load to generate.
   *
   * @param inFlight events in flight per producer, in a closed loop
   * @param ratePerSecond of all producers together; 0: closed loop
   */
  public record Plan(String topic, int producers, int inFlight, long ratePerSecond) {}

  /** Creates the n-th event, given its scheduled or actual send time from System.nanoTime. */
  public interface EventFactory {
    Event event(long n, long nanos);
  }

  private final Plan plan;
  private final EventFactory maker;
  private final List<Producer> producers = new ArrayList<>();
  private final List<Thread> threads = new ArrayList<>();
  private final List<Semaphore> rooms = new ArrayList<>();
  private final LongAdder acknowledged = new LongAdder();
  private final LongAdder bytes = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final Gap gap = new Gap();
  private final Recorder micros = new Recorder(MICROS_MAX, 3);
  private final AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();
  private final long begun = System.nanoTime();
  private volatile boolean ending;

  /**
   * Publishes nothing before {@link #start}.
   *
   * @param opened creates a producer
   */
  public LoadGenerator(Supplier<Producer> opened, Plan plan, EventFactory maker) {
    this.plan = plan;
    this.maker = maker;
    for (int i = 0; i < plan.producers(); i++) {
      Producer producer = opened.get();
      producers.add(producer);
      int first = i;
      Semaphore room =
          new Semaphore(
              plan.ratePerSecond() > 0 ? OPEN_IN_FLIGHT_MAX : Math.min(plan.inFlight(), 1 << 30));
      rooms.add(room);
      threads.add(
          TaskThread.daemons("bench-producer-" + i)
              .newThread(() -> publish(producer, first, room)));
    }
  }

  public LoadGenerator start() {
    threads.forEach(Thread::start);
    return this;
  }

  public long acknowledged() {
    return acknowledged.sum();
  }

  /** The total size of the acknowledged values. */
  public long bytes() {
    return bytes.sum();
  }

  public long failed() {
    return failed.sum();
  }

  public @Nullable Throwable firstFailure() {
    return firstFailure.get();
  }

  /** The publish latencies since the last call, in microseconds. */
  public Histogram times() {
    return micros.getIntervalHistogram();
  }

  /** The longest time without an acknowledgement since the last call, in nanoseconds. */
  public long longestGapNanos() {
    return gap.longestNanos();
  }

  private void publish(Producer producer, int first, Semaphore room) {
    boolean open = plan.ratePerSecond() > 0;

    double everyNanos = open ? 1e9 / plan.ratePerSecond() : 0;
    for (long n = first; !ending; n += plan.producers()) {
      long due = begun + Math.round(n * everyNanos);
      if (open && !awaitDue(due)) {
        return;
      }
      room.acquireUninterruptibly();
      if (ending) {
        return;
      }
      long from = open ? due : System.nanoTime();
      Event event = maker.event(n, from);
      byte[] value = event.value();
      int length = value == null ? 0 : value.length;
      var unused =
          producer
              .publish(plan.topic(), event)
              .whenComplete((position, fault) -> {
                room.release();
                answered(from, length, position, fault);
              });
    }
  }

  private boolean awaitDue(long due) {
    for (long left = due - System.nanoTime(); left > 0 && !ending; left = due - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
    return !ending;
  }

  private void answered(
      long from, int length, @Nullable Position position, @Nullable Throwable fault) {
    if (position != null) {
      acknowledged.increment();
      bytes.add(length);
      long now = System.nanoTime();
      gap.something(now);
      long took = TimeUnit.NANOSECONDS.toMicros(now - from);
      micros.recordValue(Math.min(MICROS_MAX, took));
    } else if (!ending) {
      failed.increment();
      Throwable cause =
          fault instanceof CompletionException && fault.getCause() != null
              ? fault.getCause()
              : fault;
      firstFailure.compareAndSet(null, cause);
    }
  }

  /** Stops publishing, and waits for events in flight. */
  @Override
  public void close() {
    ending = true;
    rooms.forEach(Semaphore::release);
    threads.forEach(LockSupport::unpark);
    try {
      for (Thread thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    producers.forEach(Producer::close);
  }
}
