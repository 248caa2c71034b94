package io.flotilla.client.internal.publish;

import io.flotilla.batch.BatchLimits;
import io.flotilla.batch.Murmur2;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.FlotillaClientException.Details;
import io.flotilla.client.FlotillaClientException.Kind;
import io.flotilla.client.Position;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerOptions;
import io.flotilla.client.ProducerStats;
import io.flotilla.client.internal.admin.AdminCalls;
import io.flotilla.client.internal.common.Arguments;
import io.flotilla.client.internal.common.Deadlines;
import io.flotilla.client.internal.connection.CallError;
import io.flotilla.client.internal.connection.ClusterConnection;
import io.flotilla.proto.types.v1.ErrorReason;
import io.grpc.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Producer}. It validates an event, waits for buffer space, chooses the partition
 * and passes the event to the {@link PartitionQueue}. Runs in the callers' threads. Thread-safe.
 */
public final class BatchingProducer implements Producer {

  /** The approximate memory overhead of an event: its future and its entries in lists. */
  private static final int EVENT_OVERHEAD = 64;

  private static final int PARTITIONS_TRIED_MAX = 32;
  private static final Duration INTERRUPTED_CLOSE_TIMEOUT = Duration.ofSeconds(1);

  private final ProducerOptions options;
  private final ProducerContext context;
  private final AdminCalls admin;
  private final Set<AutoCloseable> parts;
  private final Map<String, Integer> sticky = new ConcurrentHashMap<>();
  private final AtomicBoolean ending = new AtomicBoolean();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  public BatchingProducer(
      ProducerOptions options,
      ClusterConnection cluster,
      AdminCalls admin,
      Set<AutoCloseable> parts) {
    this.options = options;
    this.context = new ProducerContext(options, cluster);
    this.admin = admin;
    this.parts = parts;
    parts.add(this);
  }

  /** Bytes that an event takes from the budget. */
  static long cost(int bodySize) {
    return (long) EventEncoder.itemSize(bodySize) + EVENT_OVERHEAD;
  }

  @Override
  public CompletableFuture<Position> publish(String topic, Event event) {
    return publish(topic, null, event);
  }

  @Override
  public CompletableFuture<Position> publish(String topic, int partition, Event event) {
    return publish(topic, Integer.valueOf(partition), event);
  }

  private CompletableFuture<Position> publish(String topic, @Nullable Integer given, Event event) {
    Arguments.notNull("topic", topic);
    Arguments.notNull("event", event);
    String fault = EventEncoder.fault(event);
    if (fault != null) {
      return refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, fault);
    }
    Instant time = event.timestamp();
    long timestamp = time == null ? System.currentTimeMillis() : time.toEpochMilli();
    int bodySize = EventEncoder.bodySize(event, timestamp);

    if (bodySize > BatchLimits.MESSAGE_BYTES_MAX) {
      return refused(
          ErrorReason.ERROR_REASON_EVENT_TOO_LARGE,
          "the event has "
              + bodySize
              + " bytes, and no topic takes more than "
              + BatchLimits.MESSAGE_BYTES_MAX);
    }
    try {
      int partitions = partitions(topic, given == null ? 0 : given);
      if (given != null && (given < 0 || given >= partitions)) {
        return refused(
            ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND,
            "topic " + topic + " has partitions 0 to " + (partitions - 1) + ", not " + given);
      }
      return enqueue(topic, given, partitions, event, timestamp, bodySize);
    } catch (FlotillaClientException e) {
      return failed(e);
    }
  }

  private CompletableFuture<Position> enqueue(
      String topic,
      @Nullable Integer given,
      int partitions,
      Event event,
      long timestamp,
      int bodySize) {
    byte[] key = event.key();
    boolean sticks = given == null && key == null;
    int partition =
        given != null
            ? given
            : key != null ? Murmur2.partition(key, partitions) : stickyPartition(topic, partitions);
    PartitionQueue queue = context.queue(topic, partition);
    if (sticks && isAvoided(queue)) {
      queue = insteadOf(queue, partitions);
    }
    if (!reserve(queue.buffer, cost(bodySize))) {
      return failed(full(queue));
    }
    CallError ended = context.ended();
    CompletableFuture<Position> future = new PublishFuture<>();
    Appended appended =
        ended == null ? queue.append(event, timestamp, bodySize, future) : Appended.CLOSED;
    if (appended == Appended.CLOSED) {
      queue.buffer.release(cost(bodySize), false);
      return ended == null
          ? refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, "the producer is closed")
          : failed(ended.toException());
    }
    if (sticks && appended == Appended.BATCH_SEALED) {
      sticky.put(topic, next(topic, queue.partition, partitions));
    }
    return future;
  }

  private boolean isAvoided(PartitionQueue queue) {
    return queue.buffer.avoided() || context.topology().isOffline(queue.topic, queue.partition);
  }

  /** A partition for events without a key that is not failing; the same one if none is found. */
  private PartitionQueue insteadOf(PartitionQueue failing, int partitions) {
    int first = ThreadLocalRandom.current().nextInt(partitions);
    for (int i = 0; i < Math.min(partitions, PARTITIONS_TRIED_MAX); i++) {
      PartitionQueue other = context.queue(failing.topic, (first + i) % partitions);
      if (!isAvoided(other)) {
        sticky.put(other.topic, other.partition);
        return other;
      }
    }
    // After an outage of all partitions, the first that recovers must not get all events.
    for (int i = 0; i < Math.min(partitions, PARTITIONS_TRIED_MAX); i++) {
      context.queue(failing.topic, (first + i) % partitions).buffer.forgetFailedEvents();
    }
    return failing;
  }

  private boolean reserve(BufferBudget.Share budget, long bytes) {
    if (Callbacks.running()) {
      return budget.overdraw(bytes);
    }
    if (budget.reserve(bytes, 0)) {
      return true;
    }
    if (!options.linger().isZero()) {
      context.queues().forEach(PartitionQueue::flush); // Lingering batches cannot grow any more.
    }
    return budget.reserve(bytes, Deadlines.nanos(options.maxBlock()));
  }

  private static FlotillaClientException interrupted(Kind kind, String what) {
    return new FlotillaClientException(
        kind, "interrupted while " + what, Details.of("CANCELLED"), null);
  }

  private FlotillaClientException full(PartitionQueue queue) {
    if (Thread.currentThread().isInterrupted()) {
      return interrupted(Kind.RETRY, "waiting for space in the producer's buffer");
    }
    String how =
        Callbacks.running()
            ? " bytes is full, and a callback cannot wait: publish from another thread"
            : " bytes stayed full for "
                + Deadlines.text(options.maxBlock())
                + ": events are published faster than "
                + queue.topic
                + "-"
                + queue.partition
                + " accepts them";
    return new FlotillaClientException(
        Kind.RETRY,
        "the producer's buffer of " + options.bufferBytes() + how,
        Details.of("RESOURCE_EXHAUSTED"),
        null);
  }

  private int stickyPartition(String topic, int partitions) {
    Integer now = sticky.get(topic);
    if (now == null || now >= partitions) {
      context.topology().follow(); // It tells which partitions are offline.
      now = ThreadLocalRandom.current().nextInt(partitions);
      sticky.put(topic, now);
    }
    return now;
  }

  /**
   * Picks another partition at random, unless a second random one has a shorter backlog. With an
   * even distribution, the buffer would soon be full of events for the slowest partition.
   */
  private int next(String topic, int partition, int partitions) {
    if (partitions == 1) {
      return 0;
    }
    ThreadLocalRandom random = ThreadLocalRandom.current();
    int other = (partition + 1 + random.nextInt(partitions - 1)) % partitions;
    int second = random.nextInt(partitions);
    boolean shorter =
        context.queue(topic, second).backlog() < context.queue(topic, other).backlog();
    return shorter ? second : other;
  }

  /** Asks the cluster unless the topic is known to have a partition, which may be new. */
  private int partitions(String topic, int needed) {
    int known = context.topology().partitions(topic);
    return known > Math.max(0, needed)
        ? known
        : admin.describeToPublish(topic, options.maxBlock()).getPartitionCount();
  }

  private CompletableFuture<Position> failed(FlotillaClientException why) {
    context.counters().rejected.increment();
    return CompletableFuture.failedFuture(why);
  }

  private CompletableFuture<Position> refused(ErrorReason reason, String message) {
    return failed(CallError.byClient(reason, Status.Code.INVALID_ARGUMENT, message));
  }

  @Override
  public void flush() {
    CompletableFuture<Void> done = send();
    if (!done.isDone()) {
      Callbacks.beforeWaiting("flush()");
    }
    if (!await(done)) {
      throw interrupted(Kind.OUTCOME_UNKNOWN, "flushing; the events are still being sent");
    }
    for (PartitionQueue queue : context.queues()) {
      if (!Callbacks.running() && !await(queue.completions.callbacks.unblocked())) {
        throw interrupted(Kind.OUTCOME_UNKNOWN, "flushing; a callback is still running");
      }
    }
  }

  /** False if the thread was interrupted first. Its flag is kept. */
  private static boolean await(CompletableFuture<Void> done) {
    try {
      done.get();
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (ExecutionException e) {
      throw new IllegalStateException("this future never fails", e);
    }
  }

  /**
   * Sends all batches without lingering. Completes, never exceptionally, when all have a result.
   */
  private CompletableFuture<Void> send() {
    List<CompletableFuture<Void>> done = new ArrayList<>();
    context.queues().forEach(queue -> done.addAll(queue.flush()));
    return CompletableFuture.allOf(done.toArray(CompletableFuture[]::new));
  }

  @Override
  public ProducerStats stats() {
    return context.counters().read(context.budget().used());
  }

  /** Stops accepting events. Starts the close timeout. */
  public void closing() {
    context.closing();
  }

  @Override
  public void close() {
    closing();
    boolean first = !ending.getAndSet(true);
    if (first && Callbacks.running()) {
      new Thread(this::end, "flotilla-client-close").start();
    } else if (first) {
      end();
    } else if (!Callbacks.running()) {
      awaitClosing(ended); // A closing client closes the connections next.
    }
  }

  /** An earlier interrupt is a usual reason to close, so only a new one shortens the wait. */
  private void awaitClosing(CompletableFuture<Void> done) {
    boolean interruptedBefore = Thread.interrupted();
    if (!await(done)) {
      context.progressed();
      if (!context.awaitWhileProgressing(done, INTERRUPTED_CLOSE_TIMEOUT)) {
        context.closeInterrupted();
      }
    }
    if (interruptedBefore) {
      Thread.currentThread().interrupt();
    }
  }

  private void end() {
    try {
      finishSending();
    } finally {
      parts.remove(this);
      ended.complete(null);
    }
  }

  private void finishSending() {
    long failedBefore = context.counters().failed.sum();
    awaitClosing(send());
    context.close();
    FlotillaClientException closeFailure = context.closeFailure();
    if (closeFailure != null) {
      long lost = context.counters().failed.sum() - failedBefore;
      throw new FlotillaClientException(
          closeFailure.kind(),
          lost
              + " published events failed; their futures have the errors: "
              + closeFailure.getMessage(),
          Details.of(closeFailure.code()),
          closeFailure);
    }
  }

  /**
   * The events that have no response yet when the process exits.
   *
   * @param answered completes when all of them have a result
   * @param failedBefore events that had failed by then
   */
  record PendingEvents(
      ProducerContext context, CompletableFuture<Void> answered, long failedBefore) {

    /** How many events were not written, or are not known to be. */
    long await() {
      long left;
      while (!answered.isDone() && (left = context.closeNanosLeft(System.nanoTime())) > 0) {
        answered.copy().completeOnTimeout(null, left, TimeUnit.NANOSECONDS).join();
      }
      ProducerCounters counters = context.counters();
      return counters.unanswered() + counters.failed.sum() - failedBefore;
    }
  }

  PendingEvents pendingEvents() {
    ProducerCounters counters = context.counters();
    long failed = counters.failed.sum();
    context.progressed();
    return new PendingEvents(context, send(), failed);
  }
}
