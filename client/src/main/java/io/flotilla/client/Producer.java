package io.flotilla.client;

import java.util.concurrent.CompletableFuture;

/**
 * Publishes events in batches, each exactly once per topic partition. Events with equal keys keep
 * the order in which one thread calls {@code publish}. Thread-safe; one producer per process is
 * enough.
 *
 * <p>A future completes with the event's position once a majority of replicas has it on disk.
 * Otherwise it fails with a {@link FlotillaClientException}. REFUSED and RETRY mean that nothing
 * was written. UNKNOWN means that the event may have been written.
 *
 * <p>Futures are completed by the thread that reads the responses. A callback may publish and
 * close. A blocking call in a callback ({@code join}, {@code get}, {@code flush}) fails immediately
 * with an {@link IllegalStateException}: chain with {@code thenCompose} instead. Run slow callbacks
 * in another thread, for example with {@code thenAcceptAsync}.
 */
public interface Producer extends AutoCloseable {

  /**
   * Publishes to the partition of the event's key, as Kafka's default partitioner does. An event
   * without a key goes to the partition that is currently being filled. Blocks up to {@code
   * maxBlock} while the buffer is full or the topic is not known yet. A missing topic is created if
   * the nodes were started with {@code topics.auto-create}, as {@code flotilla up --dev} does.
   *
   * <p>Returns before the event is sent. Wait for the future, {@link #flush} or {@link #close} to
   * get the result. A process that exits without doing so still waits for responses, at most for
   * the close timeout. It then prints to standard error how many events got no response. A process
   * that is killed loses these events.
   */
  CompletableFuture<Position> publish(String topic, Event event);

  /** Publishes to a given partition. */
  CompletableFuture<Position> publish(String topic, int partition, Event event);

  /** Sends buffered events without lingering, and returns when every event so far has a result. */
  void flush();

  /** Returns the current counters. */
  ProducerStats stats();

  /**
   * Flushes and closes the producer. Later calls of {@code publish} fail. Waits at most for {@link
   * ProducerOptions#closeTimeout}. After that, events without a response fail, and this call throws
   * a {@link FlotillaClientException} with their number. In a callback it does not wait: closing
   * continues in a separate thread.
   */
  @Override
  void close();
}
