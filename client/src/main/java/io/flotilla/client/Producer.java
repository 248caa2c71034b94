package io.flotilla.client;

import java.util.concurrent.CompletableFuture;

/**
 * Publishes events, in batches, each exactly once per topic partition, in the order in which one
 * thread calls {@code publish} for equal keys. Thread-safe; one producer serves a process.
 *
 * <p>A future ends with the event's position once a majority has it on disk, or with a {@link
 * FlotillaClientException}: REFUSED and RETRY mean that nothing was written, UNKNOWN that it may
 * have been.
 *
 * <p>Futures are completed by the thread that reads the answers. A callback may publish and close;
 * what waits in it ({@code join}, {@code get}, {@code flush}) fails at once with an {@link
 * IllegalStateException}: chain with {@code thenCompose}. Continue elsewhere when it takes long, as
 * with {@code thenAcceptAsync}.
 */
public interface Producer extends AutoCloseable {

  /**
   * Publishes to the partition that the event's key decides (as Kafka's default does), or, without
   * key, to the partition that is being filled at the moment. Blocks up to {@code maxBlock} while
   * the buffer is full or the topic is not known yet. A topic that is not there is created where
   * nodes were started with {@code topics.auto-create}, as {@code flotilla up --dev} does.
   *
   * <p>It returns before the event is sent. Wait for the future, {@link #flush} or {@link #close}
   * to know what became of it. A process that ends without that still waits for answers, for the
   * close timeout at most, and says on standard error how many events have none; one that is killed
   * loses them.
   */
  CompletableFuture<Position> publish(String topic, Event event);

  /** Publishes to a given partition. */
  CompletableFuture<Position> publish(String topic, int partition, Event event);

  /** Sends what waits without lingering, and returns when every event so far is answered. */
  void flush();

  /** Counters, as of now. */
  ProducerStats stats();

  /**
   * Flushes, then ends. Later calls of {@code publish} fail. Waits for {@link
   * ProducerOptions#closeTimeout} at most: then the events that have no answer fail, and so does
   * this call, with a {@link FlotillaClientException} that says how many they are. In a callback it
   * does not wait, and goes on in a thread of its own.
   */
  @Override
  void close();
}
