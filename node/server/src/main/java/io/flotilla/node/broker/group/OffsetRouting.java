package io.flotilla.node.broker.group;

import static java.util.Objects.requireNonNull;

import io.flotilla.node.broker.request.Messages;
import io.flotilla.node.broker.request.PeerCalls;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.Retrying;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.router.LeaderCall;
import io.flotilla.node.router.Router;
import io.flotilla.proto.internal.v1.GroupSnapshot;
import io.flotilla.proto.internal.v1.OffsetChange;
import io.flotilla.proto.internal.v1.OffsetResult;
import io.flotilla.proto.internal.v1.OffsetSnapshot;
import io.flotilla.proto.internal.v1.ReadOffsetsRequest;
import io.flotilla.proto.internal.v1.ReadOffsetsResponse;
import io.flotilla.proto.internal.v1.UpdateOffsetsRequest;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.ConsumerGroupState;
import io.flotilla.proto.state.v1.OffsetCommand;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.retry.ErrorClass;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests about committed offsets to the partition leaders, locally or with one call per
 * node. Retries until the deadline, since all commands are idempotent. Each command fails
 * independently of the others. Thread-safe; non-blocking.
 */
public record OffsetRouting(Router router, LeaderOffsetCalls local) {

  /**
   * A command for the leader of a partition.
   *
   * @param initial for a claim, the start position if there is no committed offset; otherwise null
   */
  public record OffsetUpdate(PartitionId id, OffsetCommand command, @Nullable Position initial) {
    OffsetUpdate by(long owner) {
      return new OffsetUpdate(id, command.toBuilder().setOwner(owner).build(), initial);
    }
  }

  /** The result of a command: an outcome or a failure. */
  public record Result(@Nullable AppendOutcome outcome, @Nullable FlotillaException failure) {

    static Result of(@Nullable AppendOutcome outcome, @Nullable Throwable fault) {
      return fault == null
          ? new Result(outcome, null)
          : new Result(null, StatusMapper.rejection(fault));
    }

    /** Returns the outcome, or throws the failure. */
    public AppendOutcome require() {
      if (failure != null) {
        throw failure;
      }
      return requireNonNull(outcome);
    }

    /** Whether the result is final, so that a retry would return the same. */
    boolean isFinal() {
      return failure == null || !ErrorClass.isTransient(failure.reason());
    }
  }

  /** The timeout of one attempt. It limits how long a hung node delays the request. */
  private static final Duration ATTEMPT_MAX = Duration.ofSeconds(3);

  /** Runs commands of different partitions; completes when each has a result. Never fails. */
  public CompletableFuture<Map<PartitionId, Result>> updateAll(
      Collection<OffsetUpdate> updates, RequestContext context) {
    return updateAll(updates, context, (id, result) -> {});
  }

  /** The same, and also reports each final result as soon as it is known, from any thread. */
  public CompletableFuture<Map<PartitionId, Result>> updateAll(
      Collection<OffsetUpdate> updates,
      RequestContext context,
      BiConsumer<PartitionId, Result> onFinal) {
    Map<PartitionId, OffsetUpdate> byId = new HashMap<>();
    updates.forEach(update -> byId.put(update.id(), update.by(context.caller().owner())));
    return ask(
        byId.keySet(),
        context,
        led -> local.update(led, requireNonNull(byId.get(led.id())), context).handle(Result::of),
        (node, ids) -> there(node, ids.stream().map(byId::get).toList(), context),
        Result::isFinal,
        fault -> Result.of(null, fault),
        onFinal);
  }

  private CompletableFuture<List<Result>> there(
      int node, List<OffsetUpdate> updates, RequestContext context) {
    UpdateOffsetsRequest.Builder request = UpdateOffsetsRequest.newBuilder();
    for (OffsetUpdate update : updates) {
      var wire =
          OffsetChange.newBuilder()
              .setPartitionId(update.id().toLong())
              .setCommand(update.command().toByteString());
      if (update.initial() != null) {
        wire.setInitial(update.initial());
      }
      request.addUpdates(wire);
    }
    var peer = context.asking(ATTEMPT_MAX).toPeer(router.channels().peer(node, context.payer()));
    return PeerCalls.future(peer.updateOffsets(request.build()))
        .thenApply(all -> all.getResultsList().stream().map(OffsetRouting::result).toList());
  }

  private static Result result(OffsetResult wire) {
    if (wire.hasFailure()) {
      return new Result(null, StatusMapper.fromFailure(wire.getFailure()));
    }
    return new Result(
        Messages.parse(AppendOutcome.parser(), wire.getOutcome(), "an outcome"), null);
  }

  /** A linearizable read of a group's committed offsets. An unreadable one has an error instead. */
  CompletableFuture<Map<PartitionId, OffsetSnapshot>> read(
      CompletableFuture<GroupSnapshot> group, Collection<PartitionId> ids, RequestContext context) {
    return group
        .thenApply(GroupDescriber::state)
        .thenCompose(state -> read(request(state).setLinearizable(true).build(), ids, context))
        .exceptionally(OffsetRouting::noneOfNoGroup);
  }

  /** A linearizable read of the committed offsets that a group has. Fails if a partition does. */
  public CompletableFuture<Map<PartitionId, OffsetState>> rows(
      ConsumerGroupState group, Collection<PartitionId> ids, RequestContext context) {
    return read(request(group).setLinearizable(true).build(), ids, context)
        .thenApply(
            all -> {
              Map<PartitionId, OffsetState> rows = new HashMap<>();
              all.forEach(
                  (id, one) -> {
                    if (one.hasFailure()) {
                      throw StatusMapper.fromFailure(one.getFailure());
                    }
                    rows.put(id, GroupLag.state(one));
                  });
              return rows;
            });
  }

  /** A consumer group that does not exist has no committed offsets. */
  private static Map<PartitionId, OffsetSnapshot> noneOfNoGroup(Throwable fault) {
    FlotillaException why = StatusMapper.rejection(fault);
    if (why.reason() == ErrorReason.ERROR_REASON_GROUP_NOT_FOUND) {
      return Map.of();
    }
    throw why;
  }

  /**
   * Like {@link #read}, but returns the leaders' applied state without a majority check.
   *
   * @param discovered whether the group starts at the log start where it has no committed offset
   */
  CompletableFuture<Map<PartitionId, OffsetSnapshot>> readApplied(
      ConsumerGroupState group,
      Collection<PartitionId> ids,
      boolean discovered,
      RequestContext context) {
    return read(request(group).setDiscovered(discovered).build(), ids, context);
  }

  private static ReadOffsetsRequest.Builder request(ConsumerGroupState group) {
    return ReadOffsetsRequest.newBuilder()
        .setGroup(group.getName())
        .setBornGeneration(group.getBornGeneration());
  }

  CompletableFuture<Map<PartitionId, OffsetSnapshot>> read(
      ReadOffsetsRequest request, Collection<PartitionId> ids, RequestContext context) {
    return context.toPartitions(
        ids.size(),
        () ->
            ask(
                ids,
                context,
                led -> local.read(led, request, context),
                (node, some) -> there(node, some, request, context),
                OffsetRouting::isFinal,
                LeaderOffsetCalls::unreadable,
                (id, snapshot) -> {}));
  }

  /** A restore may take hours. Waiting for it would delay the answer about all other topics. */
  private static boolean isFinal(OffsetSnapshot one) {
    ErrorReason reason = one.getFailure().getReason();
    return !one.hasFailure()
        || !ErrorClass.isTransient(reason)
        || reason == ErrorReason.ERROR_REASON_RESTORING;
  }

  private CompletableFuture<List<OffsetSnapshot>> there(
      int node, List<PartitionId> ids, ReadOffsetsRequest request, RequestContext context) {
    ReadOffsetsRequest.Builder some = request.toBuilder();
    ids.forEach(id -> some.addPartitionIds(id.toLong()));
    var peer = context.asking(ATTEMPT_MAX).toPeer(router.channels().peer(node, context.payer()));
    return PeerCalls.future(peer.readOffsets(some.build()))
        .thenApply(ReadOffsetsResponse::getCommittedOffsetsList);
  }

  /**
   * Retries each partition until its result is final or the deadline has passed.
   *
   * @param here the request for a partition that this node leads
   * @param there the request to another node for several partitions; answers in their order
   */
  private <T> CompletableFuture<Map<PartitionId, T>> ask(
      Collection<PartitionId> ids,
      RequestContext context,
      Function<Partition, CompletableFuture<T>> here,
      BiFunction<Integer, List<PartitionId>, CompletableFuture<List<T>>> there,
      Function<T, Boolean> isFinal,
      Function<Throwable, T> failure,
      BiConsumer<PartitionId, T> onFinal) {
    List<PartitionId> all = List.copyOf(ids);
    Map<PartitionId, T> found = new ConcurrentHashMap<>();
    BiConsumer<PartitionId, T> record =
        (id, result) -> {
          found.put(id, result);
          if (isFinal.apply(result)) {
            onFinal.accept(id, result);
          }
        };
    return new Retrying(context, true)
        .run(
            () -> {
              List<PartitionId> missing = new ArrayList<>();
              for (PartitionId id : all) {
                T known = found.get(id);
                if (known == null || !isFinal.apply(known)) {
                  missing.add(id);
                }
              }
              List<CompletableFuture<Void>> asked = new ArrayList<>();
              new LeaderCall(router, context.direct())
                  .onLeaders(missing, here, there)
                  .forEach(
                      (id, one) ->
                          asked.add(
                              one.exceptionally(failure)
                                  .thenAccept(response -> record.accept(id, response))));
              return PeerCalls.all(asked).thenAccept(done -> requireFinal(missing, found, isFinal));
            })
        .handle((done, fault) -> found);
  }

  private <T> void requireFinal(
      List<PartitionId> asked, Map<PartitionId, T> found, Function<T, Boolean> isFinal) {
    for (PartitionId id : asked) {
      T response = found.get(id);
      if (response == null || !isFinal.apply(response)) {
        throw FlotillaException.notLeader(
            router.image().nameOf(id) + " has no leader at the moment", null);
      }
    }
  }
}
