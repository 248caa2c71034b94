package io.flotilla.cluster.workload;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.FlotillaClientException.Kind;
import io.flotilla.client.Position;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerOptions;
import io.flotilla.cluster.check.History;
import io.flotilla.cluster.check.History.Invocation;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.Night;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A load on one topic that records everything. A few writers, each with its own producer, publish
 * at a steady rate. One reader follows all partitions from the beginning. The rate is steady so
 * that a fault does not reduce the load that it should hit. Each writer has a thread; responses
 * arrive on the client's threads. Call {@link #finish} before checking the history.
 */
public final class Workload implements AutoCloseable {
  private static final int KEYS_PER_WRITER = 20;
  private static final int EVENTS_PER_TICK = 5;
  private static final int LARGE_WRITER = 9;
  private static final int LARGE_BYTES = 32 << 10;
  private static final Duration TICK = Duration.ofMillis(10);

  /**
   * The events of so many ticks are published together. A request in each tick takes both of two
   * processors, and a node then needs three times as long to start.
   */
  private static final int TICKS_AT_ONCE = Night.ON ? 1 : 10;

  /** While the load is eased, each writer publishes only once in this time. */
  private static final Duration EASED_PAUSE = Duration.ofMillis(Night.ON ? 0 : 1_000);

  private static final Duration FINISH_MAX = Duration.ofSeconds(60);

  private final String topic;
  private final Random random;
  private final History history = new History();
  private final AtomicLong invoked = new AtomicLong();
  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicLong answered = new AtomicLong();
  private final AtomicReference<String> lastFailure = new AtomicReference<>("no publish failed");
  private final List<FlotillaClient> clients = new ArrayList<>();
  private final List<Writer> writers = new ArrayList<>();
  private final ScheduledExecutorService pace;
  private final List<Future<?>> ticking = new ArrayList<>();
  private final LiveReader reader;
  private @Nullable Writer large;
  private volatile boolean eased;

  private Workload(Supplier<FlotillaClient> connect, String topic, int writerCount, long seed) {
    System.out.printf("workload on %s: writers=%d seed=%d%n", topic, writerCount, seed);
    this.topic = topic;
    this.random = new Random(seed);
    this.pace = Executors.newScheduledThreadPool(writerCount);
    this.reader = new LiveReader(connect.get(), topic, history);
    for (int id = 1; id <= writerCount; id++) {
      FlotillaClient client = connect.get();
      clients.add(client);
      writers.add(new Writer(id, client.producer(ProducerOptions.defaults())));
    }
  }

  /** Begins to write, 500 events a second for each writer, and to read. */
  public static Workload start(String servers, String topic, int writerCount, long seed) {
    return start(servers, topic, writerCount, TICKS_AT_ONCE, seed);
  }

  /** One such writer with fewer requests, for tests that mostly wait for nodes to start. */
  public static Workload startLight(String servers, String topic, long seed) {
    return start(servers, topic, 1, Night.ON ? 1 : 3 * TICKS_AT_ONCE, seed);
  }

  private static Workload start(
      String servers, String topic, int writerCount, int ticksAtOnce, long seed) {
    return new Workload(() -> FlotillaClient.connect(servers), topic, writerCount, seed)
        .begin(TICK.multipliedBy(ticksAtOnce), EVENTS_PER_TICK * ticksAtOnce);
  }

  /** The same with requests almost always in flight, even outside nightly runs. */
  public static Workload startDense(String servers, String topic, int writerCount, long seed) {
    return start(() -> FlotillaClient.connect(servers), topic, writerCount, TICK, seed);
  }

  /** Begins to write, some events at each tick, and to read. */
  static Workload start(
      Supplier<FlotillaClient> connect, String topic, int writerCount, Duration tick, long seed) {
    return new Workload(connect, topic, writerCount, seed).begin(tick, EVENTS_PER_TICK);
  }

  private Workload begin(Duration tick, int events) {
    reader.start();
    for (Writer writer : writers) {
      ticking.add(
          pace.scheduleAtFixedRate(
              () -> writer.tick(events), 0, tick.toMillis(), TimeUnit.MILLISECONDS));
    }
    return this;
  }

  /** Writes less during a wait, such as for a node to start, which the full load would prolong. */
  public void easeDuring(Runnable wait) {
    eased = true;
    try {
      wait.run();
    } finally {
      eased = false;
    }
  }

  /** Waits until this many more events have been acknowledged: the cluster takes writes. */
  public void awaitAcknowledged(int more, Duration atMost) {
    long target = acknowledged.get() + more;
    try {
      Await.until(
          more + " more acknowledged events",
          atMost,
          () -> writersAreWell() && acknowledged.get() >= target);
    } catch (AssertionError late) {
      throw new AssertionError(late.getMessage() + "; of " + this + ", " + lastFailure, late);
    }
  }

  /**
   * Adds at least so many bytes that cannot be compressed, always to the same partition. Returns
   * its number when all are acknowledged.
   */
  int publishLarge(int bytes) {
    if (large == null) {
      large = new Writer(LARGE_WRITER, clients.get(0).producer());
    }
    List<CompletableFuture<Position>> responses = new ArrayList<>();
    for (int sent = 0; sent < bytes; sent += LARGE_BYTES) {
      byte[] padding = new byte[LARGE_BYTES];
      random.nextBytes(padding);
      responses.add(large.publish("large", event -> event.withHeader("padding", padding)));
    }
    return responses.stream().map(CompletableFuture::join).toList().get(0).partition();
  }

  /** Stops writing, waits for every answer and until the reader has everything acknowledged. */
  public History finish() {
    stopWriting();
    Await.until(
        "the reader has every acknowledged event",
        FINISH_MAX,
        () -> reader.received() >= acknowledged.get());
    reader.stop();
    return history;
  }

  /** Stops writing and waits for every answer. May be called again. */
  public void stopWriting() {
    pace.shutdown();
    writersAreWell();
    Await.until("the writers stop", FINISH_MAX, pace::isTerminated);
    writers.forEach(writer -> writer.producer.flush());
    Await.until("every write is answered", FINISH_MAX, () -> answered.get() == invoked.get());
  }

  /** Returns true. Rethrows if the client threw at a writer instead of responding. */
  private boolean writersAreWell() {
    for (Future<?> writer : ticking) {
      if (writer.isDone() && !writer.isCancelled()) {
        try {
          writer.get();
        } catch (ExecutionException e) {
          throw new AssertionError("publish threw", e.getCause());
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw new IllegalStateException("interrupted", e);
        }
      }
    }
    return true;
  }

  public String topic() {
    return topic;
  }

  /** What has been recorded so far; others may record into it, too. */
  public History history() {
    return history;
  }

  /** Events acknowledged so far. */
  public long acknowledged() {
    return acknowledged.get();
  }

  @Override
  public String toString() {
    return String.format(
        "%d invoked, %d answered, %d acknowledged",
        invoked.get(), answered.get(), acknowledged.get());
  }

  @Override
  public void close() {
    pace.shutdownNow();
    reader.close();
    clients.forEach(FlotillaClient::close);
  }

  /** One producer and the order in which it was called. */
  private final class Writer {
    private final int id;
    private final Producer producer;
    private int sequence;
    private long lastTick = System.nanoTime();

    Writer(int id, Producer producer) {
      this.id = id;
      this.producer = producer;
    }

    void tick(int events) {
      long now = System.nanoTime();
      if (eased && now - lastTick < EASED_PAUSE.toNanos()) {
        return;
      }
      lastTick = now;
      for (int i = 0; i < events; i++) {
        var unused = publish("w" + id + "-k" + random.nextInt(KEYS_PER_WRITER), event -> event);
      }
    }

    CompletableFuture<Position> publish(String key, UnaryOperator<Event> change) {
      String value = id + "/" + sequence + "/" + key;
      Invocation invocation = history.invoke(id, sequence++, value);
      invoked.incrementAndGet();
      return producer
          .publish(topic, change.apply(Event.of(key, value)))
          .whenComplete((position, failure) -> respond(invocation, position, failure));
    }

    private void respond(
        Invocation invocation, @Nullable Position position, @Nullable Throwable failure) {
      if (position == null) {
        lastFailure.set("the last publish that failed: " + failure);
        if (definitelyNotWritten(failure)) {
          invocation.failed();
        }
      } else {
        invocation.acknowledged(position.partition(), position.offset());
        acknowledged.incrementAndGet();
      }
      answered.incrementAndGet();
    }
  }

  private static boolean definitelyNotWritten(@Nullable Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    return cause instanceof FlotillaClientException known
        && (known.kind() == Kind.REFUSED || known.kind() == Kind.RETRY);
  }
}
