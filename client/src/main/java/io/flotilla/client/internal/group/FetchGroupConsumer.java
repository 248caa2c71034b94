package io.flotilla.client.internal.group;

import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.GroupConsumer;
import io.flotilla.client.GroupOptions;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.SkippedEvents;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.internal.admin.OffsetCommitClient;
import io.flotilla.client.internal.common.Arguments;
import io.flotilla.client.internal.common.Deadlines;
import io.flotilla.client.internal.connection.CallError;
import io.flotilla.client.internal.connection.ClusterConnection;
import io.flotilla.client.internal.read.Fetcher;
import io.flotilla.client.internal.read.PartitionReader;
import io.flotilla.proto.types.v1.ErrorReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A member of a consumer group. {@link GroupMembership} joins the group and gets partitions, {@link
 * Fetcher} reads them, and {@link CommitTracker} commits offsets. The user's thread polls events
 * and calls the listener, without holding a lock. The fetcher's monitor guards all state.
 */
public final class FetchGroupConsumer implements GroupConsumer, Fetcher.Owner {

  private static final Duration POLL = Duration.ofSeconds(1);

  /** close() waits for run() in another thread to finish its event, at most this long. */
  private static final Duration CLOSE_WAIT = Duration.ofSeconds(5);

  private final boolean commitOnNextPoll;
  private final Set<AutoCloseable> parts;
  private final Fetcher fetcher;
  private final Assignment assignment;
  private final GroupMembership membership;
  private final CommitTracker commits;
  private final ListenerCalls listener;

  private @Nullable FlotillaClientException failure;
  private @Nullable Thread runner;
  private boolean closed;

  public FetchGroupConsumer(
      GroupOptions options,
      ClusterConnection cluster,
      Consumer<SkippedEvents> onSkipped,
      Duration timeout,
      Set<AutoCloseable> parts) {
    this.commitOnNextPoll = options.commitOnNextPoll();
    this.parts = parts;
    this.fetcher = new Fetcher(cluster, onSkipped, options.bufferBytes(), this);
    this.assignment = new Assignment(fetcher, options.listener().equals(GroupOptions.NO_LISTENER));
    this.membership = new GroupMembership(options, cluster, fetcher, assignment);
    this.commits =
        new CommitTracker(
            fetcher, assignment, new OffsetCommitClient(options.group(), cluster), timeout);
    this.listener = new ListenerCalls(options.listener(), fetcher, assignment, membership, commits);
  }

  public void start() {
    parts.add(this);
    membership.connect();
  }

  @Override
  public boolean refused(PartitionReader reader, CallError error) {
    OwnedPartition one = assignment.get(reader.topicPartition());
    long removed = reader.removedOffsets(error);
    if (removed > 0 && one != null && one.reader == reader) {
      long next = reader.skip(removed);
      assignment.reset(one, next - removed, next);
      return true;
    }
    // Retry until the coordinator reports whether the partition was deleted permanently.
    return error.is(ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND)
        || error.is(ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND)
        || error.is(ErrorReason.ERROR_REASON_WRONG_TOPIC_INCARNATION);
  }

  @Override
  public void failed(CallError error) {
    failure = error.toException();
  }

  @Override
  public List<ReceivedEvent> poll(Duration timeout, int eventsMax) {
    long deadline = Deadlines.deadline(timeout);
    int most = Fetcher.pollLimit(eventsMax);
    if (commitOnNextPoll) {
      commits.commitProcessed();
    }
    return fetch(deadline, most, commitOnNextPoll);
  }

  private List<ReceivedEvent> fetch(long deadline, int most, boolean committing) {
    List<ReceivedEvent> events = new ArrayList<>();
    boolean waited;
    do {
      listener.callDue(committing);
      synchronized (fetcher) { // here and below: guards all fields that are not final
        if (closed) {
          return events;
        }
        waited = true;
        if (!assignment.hasChanges()) {
          fetcher.fill(
              events,
              () -> events.size() < most,
              event -> events.size() < most && events.add(event));
          if (events.isEmpty()) {
            throwFailure();
            waited = Deadlines.until(fetcher, deadline);
          }
        }
      }
    } while (events.isEmpty() && waited);
    return events;
  }

  private void throwFailure() {
    FlotillaClientException why = membership.failure() == null ? failure : membership.failure();
    for (OwnedPartition each : assignment.all()) {
      why = why == null ? each.reader.failure() : why;
    }
    if (why != null) {
      throw why;
    }
  }

  @Override
  public void run(Consumer<ReceivedEvent> handler) {
    Arguments.notNull("handler", handler);
    synchronized (fetcher) {
      runner = Thread.currentThread();
    }
    try {
      while (isRunning()) {
        process(fetch(Deadlines.deadline(POLL), Fetcher.POLL_EVENTS, true), handler);
        commits.commitProcessed();
      }
    } finally {
      endRun(commits.timeout());
    }
  }

  private boolean isRunning() {
    synchronized (fetcher) {
      return !closed && !Thread.currentThread().isInterrupted();
    }
  }

  private void process(List<ReceivedEvent> events, Consumer<ReceivedEvent> handler) {
    synchronized (fetcher) {
      for (ReceivedEvent event : events) {
        OwnedPartition one = assignment.get(new TopicPartition(event.topic(), event.partition()));
        if (one != null && one.unprocessed == OwnedPartition.NONE) {
          one.unprocessed = event.offset();
        }
      }
    }
    for (ReceivedEvent event : events) {
      listener.callDue(true);
      if (!isRunning()) {
        return;
      }
      OwnedPartition one = owned(event);
      if (one != null) {
        handler.accept(event);
        processed(one, event);
      }
    }
    synchronized (fetcher) {
      assignment.all().forEach(each -> each.unprocessed = OwnedPartition.NONE);
    }
  }

  /** The event's partition; null if it was lost, released or moved by seek since the poll. */
  private @Nullable OwnedPartition owned(ReceivedEvent event) {
    synchronized (fetcher) {
      OwnedPartition one = assignment.get(new TopicPartition(event.topic(), event.partition()));
      return one == null
              || one.unprocessed == OwnedPartition.NONE
              || one.unprocessed > event.offset()
          ? null
          : one;
    }
  }

  private void processed(OwnedPartition one, ReceivedEvent event) {
    synchronized (fetcher) {
      if (one.unprocessed != OwnedPartition.NONE) {
        one.unprocessed = event.offset() + 1;
      }
    }
  }

  /** Commits what run() has processed, also if the handler has thrown. */
  private void endRun(Duration within) {
    List<OwnedPartition> some;
    synchronized (fetcher) {
      some = List.copyOf(assignment.all());
    }
    try {
      commits.commitAndWait(some, within);
    } finally {
      synchronized (fetcher) {
        some.forEach(this::rewind);
        runner = null;
        fetcher.notifyAll();
      }
    }
  }

  /** Rewinds, so that events that were delivered but not processed are delivered again. */
  private void rewind(OwnedPartition one) {
    if (one.unprocessed != OwnedPartition.NONE && assignment.has(one)) {
      fetcher.seek(one.reader, one.unprocessed);
      one.unprocessed = OwnedPartition.NONE;
    }
  }

  @Override
  public void commit() {
    OffsetCommitClient.await(commitAsync(), commits.timeout());
  }

  @Override
  public void commit(Map<TopicPartition, Long> offsets) {
    Arguments.notNull("offsets", offsets);
    requireOpen();
    OffsetCommitClient.await(commits.commitOffsets(offsets), commits.timeout());
  }

  @Override
  public CompletableFuture<Void> commitAsync() {
    requireOpen();
    return commits.commitAll();
  }

  private void requireOpen() {
    synchronized (fetcher) {
      if (closed && runner != Thread.currentThread()) {
        throw new IllegalStateException("the consumer is closed");
      }
    }
  }

  @Override
  public void seek(TopicPartition partition, long offset) {
    Arguments.notNull("partition", partition);
    synchronized (fetcher) {
      OwnedPartition one = requireOwned(partition);
      one.unprocessed = offset;
      one.processed = offset;
      rewind(one);
    }
  }

  private OwnedPartition requireOwned(TopicPartition partition) {
    OwnedPartition one = assignment.get(partition);
    if (one == null || one.revoked) {
      throw new IllegalStateException(partition + " is not assigned to this member");
    }
    return one;
  }

  @Override
  public void pause(Collection<TopicPartition> partitions) {
    Arguments.notNull("partitions", partitions);
    synchronized (fetcher) {
      for (TopicPartition partition : partitions) {
        fetcher.pause(requireOwned(partition).reader);
      }
    }
  }

  @Override
  public void resume(Collection<TopicPartition> partitions) {
    Arguments.notNull("partitions", partitions);
    synchronized (fetcher) {
      fetcher.resume(partitions.stream().map(partition -> requireOwned(partition).reader).toList());
    }
  }

  @Override
  public Set<TopicPartition> assignment() {
    return new TreeSet<>(positions().keySet());
  }

  @Override
  public Map<TopicPartition, Long> positions() {
    Map<TopicPartition, Long> positions = new TreeMap<>();
    synchronized (fetcher) {
      for (OwnedPartition each : assignment.all()) {
        if (each.announced) {
          positions.put(each.partition, each.position());
        }
      }
    }
    return positions;
  }

  @Override
  public String memberId() {
    synchronized (fetcher) {
      return membership.memberId();
    }
  }

  @Override
  public void close() {
    boolean inHandler;
    synchronized (fetcher) {
      boolean first = !closed;
      closed = true;
      assignment.muteListener();
      fetcher.notifyAll();
      // A second call waits until the first one has left the group.
      long deadline = Deadlines.deadline(first ? CLOSE_WAIT : CLOSE_WAIT.multipliedBy(2));
      inHandler = runner == Thread.currentThread();
      while (!inHandler
          && (first ? runner != null : parts.contains(this))
          && Deadlines.until(fetcher, deadline)) {
        // until run() has committed what it processed, or the first call has left the group
      }
      if (!first) {
        return;
      }
      fetcher.stop();
    }
    try {
      if (inHandler) {
        endRun(CLOSE_WAIT); // Commits the events before the one being handled.
      }
    } finally {
      membership.close();
      synchronized (fetcher) {
        parts.remove(this);
        fetcher.notifyAll();
      }
    }
  }
}
