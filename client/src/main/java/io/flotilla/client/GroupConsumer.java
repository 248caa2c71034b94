package io.flotilla.client;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A member of a consumer group. It reads the partitions assigned to it, in order within each, and
 * commits its offsets. Nothing is committed by itself unless {@code commitOnNextPoll} is set or
 * {@link #run} is used; an event that was not committed is delivered again, to whoever has its
 * partition next.
 *
 * <p>For one thread, which polls, commits, seeks and pauses; only {@code close}, {@code assignment}
 * and {@code positions} may come from any. The membership needs no polling: threads of the client
 * keep it alive, however long the processing of events takes. But a partition that is to go to
 * another member is let go by {@code poll} (or between two events of {@code run}) only, unless
 * nothing of it was handed out; if a revoke timeout is set, a thread that does not poll within it
 * loses it.
 *
 * <p>A commit says that everything before it is processed. Whoever works on events of a partition
 * in parallel polls some, waits until all of them are done, and commits then:
 *
 * <pre>{@code
 * List<ReceivedEvent> events = consumer.poll(Duration.ofSeconds(1), 500);
 * CompletableFuture.allOf(
 *         events.stream()
 *             .map(event -> CompletableFuture.runAsync(() -> process(event), threads))
 *             .toArray(CompletableFuture[]::new))
 *     .join(); // throws what failed: nothing of this is committed, and it is delivered again
 * consumer.commit();
 * }</pre>
 *
 * <p>Events of one key that must keep their order belong into one task.
 *
 * <p>A lost connection is replaced by one to another server; reading goes on meanwhile, and when
 * the membership is over the consumer joins anew, after {@link GroupListener#lost}. What no retry
 * can heal surfaces from {@code poll} as a {@link FlotillaClientException}: INSTANCE_FENCED,
 * another consumer has taken the instance id; INVALID_ARGUMENT, GROUP_LIMIT; and kind DATA_LOSS for
 * a batch that does not match its checksum, until the partition is moved by {@code seek}, paused or
 * gone.
 */
public interface GroupConsumer extends AutoCloseable {

  /**
   * The next events, 1,000 at most, and at least one unless the timeout passes or the consumer is
   * closed. With {@code commitOnNextPoll}, what the previous poll returned counts as processed and
   * its commit is sent without waiting for the answer; a commit that fails is reported by a later
   * poll. In a thread that is interrupted it waits no longer, and may return nothing: a loop looks
   * at {@code Thread.currentThread().isInterrupted()}, as {@link #run} does.
   */
  default List<ReceivedEvent> poll(Duration timeout) {
    return poll(timeout, Integer.MAX_VALUE);
  }

  /** As {@link #poll(Duration)}, with at most so many events; the others come next. */
  List<ReceivedEvent> poll(Duration timeout, int eventsMax);

  /**
   * Hands every event to the handler until the consumer is closed or the thread is interrupted.
   * Commits processed events as it goes, with each request for more and at the end; what the
   * handler throws is thrown; the event it failed at is not committed, and handed out next.
   */
  void run(Consumer<ReceivedEvent> handler);

  /**
   * Commits everything that was handed out, and waits for the answer, at most for the client's
   * request timeout. MEMBER_FENCED (kind REFUSED): some of it belonged to partitions that were
   * lost; the rest is committed.
   */
  void commit();

  /**
   * Commits these offsets, each the next event to process. A lower one than is committed changes
   * nothing. MEMBER_FENCED for partitions that are not this member's; the rest is committed.
   */
  void commit(Map<TopicPartition, Long> offsets);

  /** As {@link #commit()}, without waiting. */
  CompletableFuture<Void> commitAsync();

  /** The next event of the partition to hand out is the one at the offset, or the next after it. */
  void seek(TopicPartition partition, long offset);

  /** Hands out nothing more of the partitions; what was read ahead is dropped, and read again. */
  void pause(Collection<TopicPartition> partitions);

  /** Goes on with paused partitions. One that is revoked and comes back is not paused. */
  void resume(Collection<TopicPartition> partitions);

  /** The partitions that this member has, as far as the listener was told. */
  Set<TopicPartition> assignment();

  /** For each partition of the assignment the next offset to hand out. */
  Map<TopicPartition, Long> positions();

  /** The id that the group knows this member by; empty until it has joined. */
  String memberId();

  /**
   * Leaves the group, so that its partitions go to others at once, and waits up to three seconds
   * until the group has taken note, whoever coordinates it by then; with an instance id the
   * membership is kept for the session timeout, for a successor with the same id. Waits, a few
   * seconds at most, for a {@link #run} in another thread to finish its event. What {@code run}
   * processed is committed; what the last {@code poll} returned is not, for nobody said that it was
   * processed: {@code commit} before closing. Several threads may close it, such as a shutdown
   * hook: each waits until that is done.
   */
  @Override
  void close();
}
