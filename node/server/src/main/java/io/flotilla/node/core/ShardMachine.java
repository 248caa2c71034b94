package io.flotilla.node.core;

import io.flotilla.node.store.Store;
import io.flotilla.node.store.View;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.PartitionCommand;
import java.util.Collection;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/**
 * The replicated state of one shard of a coordinator, such as its consumer groups. The rules of
 * {@link StateMachine} hold for it, too.
 */
public interface ShardMachine {

  /**
   * A kind of shard.
   *
   * @param commands the commands that it applies
   * @param hasRows whether it has rows under a partition's key prefix
   */
  record Kind<M extends ShardMachine>(
      PartitionCommand.CommandCase commands, BiPredicate<View, Long> hasRows, Loader<M> loader) {}

  /** Loads a machine from its rows. */
  interface Loader<M> {
    /**
     * Loads the state from its rows.
     *
     * @param listener called on the apply thread with the keys whose state has changed, such as
     *     names of consumer groups; must not block
     * @param meter runs work immediately, and may charge its CPU time to the given owner
     */
    M load(
        long keyPrefix,
        Store store,
        Consumer<Collection<String>> listener,
        ObjLongConsumer<Runnable> meter);
  }

  /**
   * Applies all of an entry's commands for this shard, at least one. Returns an outcome for each.
   */
  List<AppendOutcome> apply(Applied at, List<PartitionCommand> commands, WriteBatch batch);

  /** See {@link StateMachine#makeVisible}. */
  void makeVisible();
}
