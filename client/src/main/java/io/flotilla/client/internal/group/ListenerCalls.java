package io.flotilla.client.internal.group;

import io.flotilla.client.GroupListener;
import io.flotilla.proto.v1.MissingTopic;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Calls a member's {@link GroupListener}, and releases revoked partitions after the listener
 * returns. Runs in the thread that polls, without holding the fetcher's monitor, because a listener
 * may be slow.
 */
final class ListenerCalls {

  private final GroupListener listener;
  private final Object monitor;
  private final Assignment assignment;
  private final GroupMembership membership;
  private final CommitTracker commits;

  ListenerCalls(
      GroupListener listener,
      Object monitor,
      Assignment assignment,
      GroupMembership membership,
      CommitTracker commits) {
    this.listener = listener;
    this.monitor = monitor;
    this.assignment = assignment;
    this.membership = membership;
    this.commits = commits;
  }

  /**
   * Makes the pending listener calls.
   *
   * @param committing true: commits a revoked partition's processed offset before releasing it
   */
  void callDue(boolean committing) {
    MissingTopic missing = membership.nextMissing();
    while (missing != null) {
      String similar = missing.getSimilar();
      listener.missing(missing.getTopic(), similar.isEmpty() ? null : similar);
      missing = membership.nextMissing();
    }
    AssignmentChange change = nextChange();
    while (change != null) {
      switch (change.kind()) {
        case ASSIGNED -> listener.assigned(change.partitions());
        case BEGINS -> listener.begins(change.partitions());
        case REVOKED -> revoked(change, committing);
        case LOST -> listener.lost(change.partitions());
        case RESET ->
            listener.reset(change.partitions().iterator().next(), change.from(), change.to());
      }
      change = nextChange();
    }
  }

  private @Nullable AssignmentChange nextChange() {
    synchronized (monitor) {
      return assignment.nextChange();
    }
  }

  private void revoked(AssignmentChange change, boolean committing) {
    Set<OwnedPartition> some = Set.copyOf(change.owned());
    try {
      if (committing) {
        commits.commitAndWait(some, commits.timeout());
      }
      listener.revoked(change.partitions());
    } finally {
      membership.release(some);
    }
  }
}
