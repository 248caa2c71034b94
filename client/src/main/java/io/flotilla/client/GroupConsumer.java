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
 * commits its offsets. Nothing is committed automatically unless {@code commitOnNextPoll} is set or
 * {@link #run} is used. An event that was not committed is delivered again to the next owner of its
 * partition.
 *
 * <p>Use one thread to poll, commit, seek and pause. Any thread may call {@code close}, {@code
 * assignment} and {@code positions}. The membership does not depend on polling: the client's
 * threads keep it alive, however long processing takes. But a revoked partition is released only in
 * {@code poll}, or between two events of {@code run}, unless none of its events was delivered. If a
 * revoke timeout is set, a member that does not poll in time loses the partition.
 *
 * <p>A commit marks all earlier events as processed. To process the events of a partition in
 * parallel, poll some, wait until all of them are done, and then commit:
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
 * <p>Events of one key that must keep their order belong in one task.
 *
 * <p>When the connection is lost, the consumer connects to another server, and reading continues
 * meanwhile. If the membership has ended, the consumer calls {@link GroupListener#lost} and joins
 * again.
 *
 * <p>{@code poll} throws non-retriable errors as a {@link FlotillaClientException}. These are
 * INSTANCE_FENCED (another consumer has taken the instance id), INVALID_ARGUMENT and GROUP_LIMIT. A
 * batch that does not match its checksum causes kind DATA_LOSS, until the partition is moved by
 * {@code seek}, paused or no longer assigned.
 */
public interface GroupConsumer extends AutoCloseable {

  /**
   * Returns the next events, 1,000 at most. Returns at least one, unless the timeout passes or the
   * consumer is closed.
   *
   * <p>With {@code commitOnNextPoll}, the events of the previous poll count as processed, and are
   * committed asynchronously. A later poll reports a commit that failed.
   *
   * <p>In an interrupted thread it stops waiting, and may return no events. A poll loop should
   * check {@code Thread.currentThread().isInterrupted()}, as {@link #run} does.
   */
  default List<ReceivedEvent> poll(Duration timeout) {
    return poll(timeout, Integer.MAX_VALUE);
  }

  /**
   * Like {@link #poll(Duration)}, but returns at most {@code eventsMax} events. Later polls return
   * the rest.
   */
  List<ReceivedEvent> poll(Duration timeout, int eventsMax);

  /**
   * Passes every event to the handler until the consumer is closed or the thread is interrupted.
   * Commits the processed events before each fetch and at the end. An exception from the handler is
   * rethrown. The event that caused it is not committed, and is delivered next.
   */
  void run(Consumer<ReceivedEvent> handler);

  /**
   * Commits all delivered events, and waits for the response, at most for the client's request
   * timeout. Fails with MEMBER_FENCED (kind REFUSED) if some belong to partitions that were lost.
   * The rest is still committed.
   */
  void commit();

  /**
   * Commits these offsets. Each is the offset of the next event to process. An offset below the
   * committed one changes nothing. Fails with MEMBER_FENCED for partitions that this member does
   * not own. The rest is still committed.
   */
  void commit(Map<TopicPartition, Long> offsets);

  /** Like {@link #commit()}, without waiting. */
  CompletableFuture<Void> commitAsync();

  /**
   * Continues reading the partition at the event with this offset, or else at the next one after
   * it.
   */
  void seek(TopicPartition partition, long offset);

  /**
   * Stops delivering events of the partitions. Prefetched events are dropped, and fetched again
   * later.
   */
  void pause(Collection<TopicPartition> partitions);

  /**
   * Resumes paused partitions. A partition that is revoked and assigned again is no longer paused.
   */
  void resume(Collection<TopicPartition> partitions);

  /** The partitions assigned to this member, as far as the listener has been notified. */
  Set<TopicPartition> assignment();

  /** The next offset to deliver, for each assigned partition. */
  Map<TopicPartition, Long> positions();

  /** This member's id in the group; empty until it has joined. */
  String memberId();

  /**
   * Leaves the group, so that its partitions are reassigned immediately. Waits up to three seconds
   * for the coordinator to confirm, even if the coordinator changes. With an instance id, the
   * membership is kept for the session timeout, for a successor with the same id.
   *
   * <p>Waits a few seconds at most for a {@link #run} in another thread to finish its current
   * event. Events that {@code run} processed are committed. Events that the last {@code poll}
   * returned are not, because they may be unprocessed: call {@code commit} before closing.
   *
   * <p>Several threads may call this, for example a shutdown hook. Each waits until the consumer is
   * closed.
   */
  @Override
  void close();
}
