package io.flotilla.node.backup;

import io.flotilla.node.backup.save.Rounds;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.internal.v1.SaveTopics;
import io.flotilla.proto.state.v1.AlterBackup;
import io.flotilla.proto.state.v1.ClosedTopics;
import io.flotilla.proto.state.v1.MetadataCommand;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Closes topics while they are backed up for their deletion. Otherwise events that are acknowledged
 * meanwhile could not be restored. Runs on the metadata leader. Thread-safe; non-blocking.
 */
final class TopicClosings {

  /** After its backup, the caller has this long to delete a topic. */
  private static final Duration DELETING_MAX = Duration.ofSeconds(15);

  private final BackupNode node;
  private BackupNode.@Nullable Leadership seen;

  /** The closings of earlier leaders. Their rounds have ended with them. */
  private List<ClosedTopics> inherited = List.of();

  TopicClosings(BackupNode node) {
    this.node = node;
  }

  /** Backs topics up. If that fails, they are open again. */
  CompletableFuture<?> save(
      SaveTopics task, BiFunction<Set<Integer>, Duration, CompletableFuture<Rounds.Result>> now) {
    Set<Integer> ids = Set.copyOf(task.getTopicIdsList());
    Duration max = Duration.ofMillis(task.getWaitMs());
    if (task.getClosingId() == 0) {
      return now.apply(ids, max);
    }
    // A new leader must note the inherited closings first, or it takes this one for one of them.
    if (!reopenAbandoned()) {
      throw FlotillaException.notLeader("this node does not lead the metadata", null);
    }
    ClosedTopics closed =
        ClosedTopics.newBuilder()
            .setId(task.getClosingId())
            .addAllTopicIds(task.getTopicIdsList())
            .setUntilUnixMs(node.time().unixMs() + max.plus(DELETING_MAX).toMillis())
            .build();
    return commit(AlterBackup.newBuilder().setClose(closed))
        .thenCompose(shown -> now.apply(ids, max))
        .exceptionallyCompose(fault ->
            commit(AlterBackup.newBuilder().setReopen(closed))
                .handle((opened, again) -> { // If that has failed too, the closing expires.
                  throw BackupPeers.rejection(fault);
                }));
  }

  /**
   * Opens topics whose deletion has not followed. The next call repeats a change that fails.
   *
   * @return whether this node leads the metadata; if not, nothing is done
   */
  synchronized boolean reopenAbandoned() {
    BackupNode.Leadership leadership = node.metadataLeadership();
    if (leadership == null) {
      return false;
    }
    List<ClosedTopics> closed = node.image().backup().getClosedList();
    inherited = leadership.equals(seen) ? inherited : closed;
    seen = leadership;
    long nowMs = node.time().unixMs();
    long aheadMs = 5 * DELETING_MAX.toMillis(); // More than that comes from a wrong clock.
    closed.stream()
        .filter(some ->
            inherited.contains(some)
                || some.getUntilUnixMs() < nowMs
                || some.getUntilUnixMs() > nowMs + aheadMs)
        .findFirst()
        .ifPresent(some -> {
          var unused = commit(AlterBackup.newBuilder().setReopen(some));
        });
    return true;
  }

  private CompletableFuture<Void> commit(AlterBackup.Builder change) {
    change.setRun(node.image().backup().getRun());
    return node.router()
        .proposeHere(MetadataCommand.newBuilder().setAlterBackup(change).build())
        .thenComposeAsync(
            outcome -> node.router().lease().reach(outcome.getRevision()),
            ForkJoinPool.commonPool());
  }
}
