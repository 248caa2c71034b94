package io.flotilla.node.router;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Leader;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.partition.Partition;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a request where the leader is. Each method calls {@code here} if this node is responsible,
 * and otherwise {@code there} with the id of the node to forward to. It throws NOT_LEADER, which
 * names that node, if forwarding is forbidden. It throws LEADER_UNKNOWN if there is no such node.
 * Makes one attempt; the caller retries. Immutable.
 *
 * @param direct whether forwarding is forbidden
 */
public record LeaderCall(Router router, boolean direct) {

  /** Runs a request on the leader of a partition. */
  public <T> T onLeader(PartitionId id, Function<Partition, T> here, IntFunction<T> there) {
    Route route = router.leaderOf(id);
    return on(id, route, route instanceof Route.Here ? router.local(id) : null, here, there);
  }

  /** Like {@link #onLeader}, for a stream's request, which has no result. */
  public void toLeader(PartitionId id, Consumer<Partition> here, IntConsumer there) {
    this.<Runnable>onLeader(id, led -> () -> here.accept(led), node -> () -> there.accept(node))
        .run();
  }

  /** Runs a read. Any replica can serve it, so this node's replica is preferred to the leader. */
  public <T> T onReplica(PartitionId id, Function<Partition, T> here, IntFunction<T> there) {
    Partition local = router.readable(id);
    return on(id, router.readerOf(id), local == null || local.closed() ? null : local, here, there);
  }

  /**
   * Runs a request on the leaders of many partitions, with one call for each other node. A
   * partition without a leader fails only its own future.
   *
   * @param there answers in the order of its partitions
   */
  public <T> Map<PartitionId, CompletableFuture<T>> onLeaders(
      Collection<PartitionId> ids,
      Function<Partition, CompletableFuture<T>> here,
      BiFunction<Integer, List<PartitionId>, CompletableFuture<List<T>>> there) {
    Map<PartitionId, CompletableFuture<T>> responses = new LinkedHashMap<>();
    Map<Integer, List<PartitionId>> byNode = new HashMap<>();
    for (PartitionId id : ids) {
      try {
        toLeader(
            id,
            led -> responses.put(id, here.apply(led)),
            node -> byNode.computeIfAbsent(node, unused -> new ArrayList<>()).add(id));
      } catch (FlotillaException why) {
        responses.put(id, CompletableFuture.failedFuture(why));
      }
    }
    byNode.forEach((node, some) -> {
      CompletableFuture<List<T>> call = there.apply(node, some);
      for (int i = 0; i < some.size(); i++) {
        int index = i;
        responses.put(some.get(i), call.thenApply(all -> all.get(index)));
      }
    });
    return responses;
  }

  /**
   * Runs a request on the leader of the metadata or of a coordinator.
   *
   * @param what its name, for errors
   */
  public <T> T on(Route route, String what, Supplier<T> here, IntFunction<T> there) {
    return route instanceof Route.Here ? here.get() : there.apply(otherNode(route, what));
  }

  private <T> T on(
      PartitionId id,
      Route route,
      @Nullable Partition local,
      Function<Partition, T> here,
      IntFunction<T> there) {
    if (local == null && router.image().isGone(id.topicId())) { // No retry would find a leader.
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND,
          "the topic with id " + id.topicId() + " was deleted");
    }
    return local != null
        ? here.apply(local)
        : there.apply(otherNode(route, router.image().nameOf(id)));
  }

  private int otherNode(Route route, String what) {
    return switch (route) {
      case Route.There(Leader leader) when direct ->
          throw FlotillaException.notLeader(what + " is served by node " + leader.nodeId(), leader);
      case Route.There(Leader leader) -> leader.nodeId();
      case Route.Nowhere(String why) -> throw FlotillaException.notLeader(why, null);
      case Route.Here _ ->
          throw FlotillaException.notLeader(what + " is not open on this node yet", null);
    };
  }
}
