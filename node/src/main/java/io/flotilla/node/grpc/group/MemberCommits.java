package io.flotilla.node.grpc.group;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.CommitResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Commits of a member's partitions: one a partition is in flight, and not too soon after the last;
 * what is acknowledged meanwhile goes together in the next one. Confined to the member's serial
 * executor.
 */
final class MemberCommits {

  /** A commit costs an entry of the partition's Raft group: no more than one in this time. */
  private static final Duration PACE = Duration.ofMillis(100);

  /**
   * What became of a commit.
   *
   * @param fenced the partition is no longer the member's
   */
  record Committed(HeldPartition partition, CommitResult result, boolean fenced) {}

  private final MemberContext context;
  private final OffsetCommands commands;
  private final Consumer<List<Committed>> listener;
  private final Set<HeldPartition> later = new LinkedHashSet<>();
  private boolean laterDue;
  private boolean hurries;

  MemberCommits(
      MemberContext context, OffsetCommands commands, Consumer<List<Committed>> listener) {
    this.context = context;
    this.commands = commands;
    this.listener = listener;
  }

  /**
   * Commits what the partitions have to commit: at once what has not been committed for a while, or
   * is being revoked, or when the member finishes; the rest a little later.
   */
  void commit(Collection<HeldPartition> due) {
    long nanos = System.nanoTime();
    List<HeldPartition> begun = new ArrayList<>();
    List<GroupOffsets.OffsetUpdate> updates = new ArrayList<>();
    for (HeldPartition one : due) {
      if (!one.commitDue()) {
        continue;
      }
      boolean now = hurries || one.revoking() || nanos - one.lastCommitNanos() >= PACE.toNanos();
      if (now) {
        begun.add(one);
        updates.add(commands.commit(one, one.beginCommit(nanos)));
      } else {
        later.add(one);
      }
    }
    if (!later.isEmpty() && !laterDue) {
      laterDue = true;
      context.after(PACE.toMillis(), this::later);
    }
    if (!begun.isEmpty()) {
      context.update(updates, results -> ended(begun, results));
    }
  }

  private void later() {
    laterDue = false;
    List<HeldPartition> due = List.copyOf(later);
    later.clear();
    commit(due);
  }

  /** From now on nothing waits. */
  void hurry(Collection<HeldPartition> all) {
    hurries = true;
    commit(all);
  }

  private void ended(List<HeldPartition> begun, Map<PartitionId, GroupOffsets.Result> results) {
    List<Committed> committed = new ArrayList<>();
    for (HeldPartition one : begun) {
      one.endCommit();
      GroupOffsets.Result result = results.get(one.id());
      FlotillaException why = result == null ? null : result.failure();
      boolean fenced = why != null && why.reason() == ErrorReason.ERROR_REASON_MEMBER_FENCED;
      committed.add(new Committed(one, OffsetCommands.answer(one.name(), result, null), fenced));
    }
    commit(begun);
    listener.accept(committed);
  }
}
