package io.flotilla.client.internal.group;

import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.FlotillaClientException.Details;
import io.flotilla.client.FlotillaClientException.Kind;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.internal.admin.OffsetCommitClient;
import io.flotilla.client.internal.connection.CallError;
import io.flotilla.proto.types.v1.ErrorReason;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Commits the offsets of a member, on request or automatically for processed events. Only one
 * automatic commit is in flight at a time. Guarded by the fetcher's monitor.
 */
final class CommitTracker {

  private final Object monitor;
  private final Assignment assignment;
  private final OffsetCommitClient commits;
  private final Duration timeout;

  private boolean sending;
  private @Nullable FlotillaClientException failure;

  CommitTracker(
      Object monitor, Assignment assignment, OffsetCommitClient commits, Duration timeout) {
    this.monitor = monitor;
    this.assignment = assignment;
    this.commits = commits;
    this.timeout = timeout;
  }

  Duration timeout() {
    return timeout;
  }

  /**
   * Marks all delivered events as processed and commits them. Does not wait. Throws the failure of
   * an earlier commit.
   */
  void commitProcessed() {
    synchronized (monitor) { // here and below: guards what is not final, and the assignment
      FlotillaClientException earlier = failure;
      if (earlier != null) {
        failure = null;
        throw earlier;
      }
      assignment.all().forEach(each -> each.processed = each.position());
      send();
    }
  }

  private void send() {
    if (sending) {
      return;
    }
    List<OwnedPartition> due =
        assignment.all().stream().filter(each -> each.processed > each.commitSent).toList();
    if (due.isEmpty()) {
      return;
    }
    sending = true;
    due.forEach(each -> each.commitSent = each.processed);
    var unused =
        commit(due.stream().map(each -> each.commit(each.processed)).toList(), timeout)
            .whenComplete((ok, thrown) -> sent(due, thrown));
  }

  private void sent(List<OwnedPartition> due, @Nullable Throwable thrown) {
    synchronized (monitor) {
      sending = false;
      if (thrown == null) {
        send();
        return;
      }
      due.forEach(each -> each.commitSent = each.committed);
      if (!isFenced(thrown)) {
        failure =
            thrown instanceof FlotillaClientException refused
                ? refused
                : new FlotillaClientException(
                    Kind.UNKNOWN, "a commit failed", Details.of("INTERNAL"), thrown);
      }
    }
  }

  /**
   * Whether another member owns the partition now. That notifies the listener, and is not a commit
   * failure.
   */
  private static boolean isFenced(Throwable thrown) {
    return thrown instanceof FlotillaClientException refused
        && refused.reason() == ErrorReason.ERROR_REASON_MEMBER_FENCED;
  }

  /** Commits the processed offsets of these partitions and waits. Lost partitions are no error. */
  void commitAndWait(Collection<OwnedPartition> some, Duration within) {
    List<OffsetCommitClient.Item> items;
    synchronized (monitor) {
      items = uncommitted(some);
    }
    try {
      OffsetCommitClient.await(commit(items, within), within);
    } catch (FlotillaClientException e) {
      if (!isFenced(e)) {
        throw e;
      }
    }
  }

  /** Commits all delivered events. */
  CompletableFuture<Void> commitAll() {
    List<OffsetCommitClient.Item> items;
    List<TopicPartition> lost;
    synchronized (monitor) {
      lost = assignment.unannouncedLosses();
      items = uncommitted(assignment.all());
    }
    return failingFor(commit(items, timeout), lost);
  }

  private List<OffsetCommitClient.Item> uncommitted(Collection<OwnedPartition> some) {
    return some.stream()
        .filter(each -> assignment.has(each) && each.position() > each.committed)
        .map(each -> each.commit(each.position()))
        .toList();
  }

  CompletableFuture<Void> commitOffsets(Map<TopicPartition, Long> offsets) {
    List<OffsetCommitClient.Item> items = new ArrayList<>();
    List<TopicPartition> notOwned = new ArrayList<>();
    synchronized (monitor) {
      offsets.forEach(
          (partition, offset) -> {
            OwnedPartition one = assignment.get(partition);
            if (one == null) {
              notOwned.add(partition);
            } else {
              items.add(one.commit(offset));
            }
          });
    }
    return failingFor(commit(items, timeout), notOwned);
  }

  private static CompletableFuture<Void> failingFor(
      CompletableFuture<Void> commit, List<TopicPartition> partitions) {
    return partitions.isEmpty()
        ? commit
        : commit.thenCompose(ok -> CompletableFuture.failedFuture(fenced(partitions)));
  }

  private static FlotillaClientException fenced(List<TopicPartition> partitions) {
    return CallError.byClient(
        ErrorReason.ERROR_REASON_MEMBER_FENCED,
        Status.Code.FAILED_PRECONDITION,
        "not committed " + partitions + ": no longer assigned to this member");
  }

  private CompletableFuture<Void> commit(List<OffsetCommitClient.Item> items, Duration within) {
    return commits.commit(items, within, this::committed);
  }

  private void committed(OffsetCommitClient.Item item, long offset) {
    synchronized (monitor) {
      OwnedPartition one = assignment.get(item.partition());
      if (one != null && one.generation == item.generation()) {
        one.committed = Math.max(one.committed, offset);
      }
    }
  }
}
