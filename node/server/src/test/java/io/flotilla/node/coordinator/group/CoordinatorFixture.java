package io.flotilla.node.coordinator.group;

import io.flotilla.node.coordinator.CoordinatorLog;
import io.flotilla.node.coordinator.CoordinatorNode;
import io.flotilla.node.core.group.Groups;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.MemoryStore;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.PartitionCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A node that leads all coordinators. The test fakes its log, its clock and its metadata. */
abstract class CoordinatorFixture {
  private final MemoryStore store = new MemoryStore();
  final List<ConsumerGroupCommand> proposed = new ArrayList<>();
  MetadataImage metadata = CoordinatorNode.topics(1, 2, 0);
  boolean majority = true;
  boolean throttled;
  private boolean leads;
  CoordinatorNode node = elected();

  private CoordinatorNode elected() {
    var next =
        new CoordinatorNode(store, () -> metadata, this::log, (commands, timeout) -> List.of());
    next.start();
    leads = true;
    return next;
  }

  /** Another node takes over, which knows only what was replicated. */
  void failOver() {
    leads = false;
    node.runtime.rolesChanged();
    node = elected();
    node.runtime.rolesChanged();
  }

  private @Nullable CoordinatorLog log(PartitionId id) {
    return leads
        ? new CoordinatorLog(id, 1, this::replicate, () -> CompletableFuture.completedFuture(true))
        : null;
  }

  private CompletableFuture<AppendOutcome> replicate(PartitionCommand command) {
    proposed.add(command.getConsumerGroup());
    if (throttled) {
      return CompletableFuture.failedFuture(FlotillaException.throttled("full", Duration.ZERO));
    }
    return majority
        ? CompletableFuture.completedFuture(node.apply(command))
        : CompletableFuture.failedFuture(FlotillaException.notLeader("no majority", null));
  }

  GroupShard shard() {
    return node.groups.shard(Groups.GROUP);
  }

  /** Advances the clock in small steps, since timers set further timers. */
  void pass(long ms) {
    for (long left = ms; left > 0; left -= 100) {
      node.thread.pass(Math.min(left, 100));
    }
  }
}
