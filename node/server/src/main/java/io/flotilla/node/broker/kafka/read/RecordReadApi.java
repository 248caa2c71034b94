package io.flotilla.node.broker.kafka.read;

import io.flotilla.batch.BatchLimits;
import io.flotilla.node.broker.access.Admission;
import io.flotilla.node.broker.request.BrokerSettings;
import io.flotilla.node.budget.Holding;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Isolation;
import io.flotilla.node.model.LogBounds;
import io.flotilla.node.model.Time;
import io.flotilla.node.router.Router;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads record batches and looks up offsets for Kafka clients. Each part fails alone. Thread-safe.
 */
public final class RecordReadApi {

  /** Values of {@link Question#timeMs} that are no time. */
  public static final long LATEST = -1;

  public static final long EARLIEST = -2;
  public static final long LARGEST_TIMESTAMP = -3;
  public static final long EARLIEST_LOCAL = -4;
  public static final long LATEST_TIERED = -5;
  public static final long EARLIEST_NOT_TIERED = -6;

  /** What one connection remembers between its fetches. */
  public static final class Session {
    final RackRedirects redirects;
    final RelayTurns turns;
    final LastReads lastReads;
    final Resumed resumed;

    /** How many fetches, from the current one on, must not wait. */
    final AtomicInteger hurried = new AtomicInteger();

    volatile Runnable wakeFetch = () -> {};

    /** Whether the last fetch refused a consumer of this rack without naming the leader. */
    volatile boolean refused;

    public Session(String listener, Supplier<Holding> holdings) {
      lastReads = new LastReads(holdings.get());
      resumed = new Resumed(holdings.get());
      Holding heap = holdings.get();
      redirects = new RackRedirects(listener, heap);
      turns = new RelayTurns(heap); // A listener uses only one of the two.
    }

    /**
     * For a consumer that checks a position, as after a change of leader. Its current fetch holds
     * up the answer, and its next one may still lack the partition. So neither waits. Thread-safe.
     */
    public void hurry() {
      hurried.set(2);
      wakeFetch.run();
    }
  }

  /**
   * One partition of a fetch.
   *
   * @param topicId 0 matches any
   * @param leaderEpoch the current one, as the consumer knows it. If the log may have been replaced
   *     since, the part fails with HISTORY_LOST
   */
  public record Wanted(
      String topic, int topicId, int partition, long offset, int bytesMax, int leaderEpoch) {}

  /**
   * A fetch. It ends when it has {@code bytesMin}, a part has failed, or the time is up.
   *
   * @param forwards whether partitions that this node does not lead are read, too
   * @param zstd whether the consumer has this codec
   * @param emptyBatchAlone whether the consumer can take a response with only an empty batch
   * @param rack the consumer's; empty if it names none
   */
  public record Request(
      List<Wanted> parts,
      int bytesMin,
      int bytesMax,
      long waitMs,
      boolean forwards,
      boolean zstd,
      Isolation isolation,
      boolean emptyBatchAlone,
      String rack,
      String clientId,
      Session session) {}

  /**
   * What was read from a partition. The bounds are -1 if they are not known.
   *
   * @param records whole record batches
   * @param behind whether there was more to read
   * @param instead the node from which the consumer should read instead; 0 if none
   */
  public record Read(
      List<ByteBuffer> records,
      LogBounds bounds,
      boolean behind,
      int instead,
      @Nullable FlotillaException failure) {}

  /**
   * The answer to a fetch. Its records are charged to the call.
   *
   * @param parts in the order of the request
   * @param throttleMs for how long the caller's quota is used up
   */
  public record Fetched(List<Read> parts, long throttleMs) {}

  /** Asks for the first offset at or after a time. */
  public record Question(String topic, int partition, long timeMs) {}

  /** An offset, and the timestamp of an event that was found by time. Both may be -1. */
  public record Answer(long offset, long timestampMs, @Nullable FlotillaException failure) {}

  private final Resets resets;
  private final Answers answers;
  private final Router router;
  private final BatchLimits limits;
  private final Time time;
  private volatile boolean leaving;

  /**
   * @param time that of most nodes. An epoch from one fast clock would stop commits
   */
  public RecordReadApi(Router router, BrokerSettings settings, Time time) {
    this.time = time;
    this.resets = new Resets(router.clock());
    this.answers = new Answers(router);
    this.router = router;
    this.limits = settings.limits();
  }

  /** Completes on a call thread. */
  public CompletableFuture<Fetched> fetch(Admission call, Request request) {
    return call.serveParts((context, quota) ->
        new RecordFetch(
                router, resets, answers, limits, time, context, quota, request, () -> leaving)
            .run());
  }

  /** Asks the leaders, which confirm the end of the log with a majority. */
  public CompletableFuture<List<Answer>> offsets(
      Admission call,
      List<Question> questions,
      Isolation isolation,
      boolean forwards,
      String clientId,
      Session session) {
    return call.serveParts((context, quota) ->
        new RecordOffsets(router, context, isolation, forwards)
            .answer(questions, clientId, session.resumed, resets, answers));
  }

  /**
   * Finds the offsets that a reader of the events appended before a time cannot have passed, unless
   * some were lost. The answer is -1 if none were, or the time is 0.
   */
  public CompletableFuture<List<Answer>> lostFrom(
      Admission call, List<Question> questions, boolean forwards) {
    return call.serveParts((context, quota) ->
        new RecordOffsets(router, context, Isolation.READ_UNCOMMITTED, forwards)
            .lostFrom(questions));
  }

  /** Makes waiting fetches end soon. */
  public void leave() {
    leaving = true;
  }
}
