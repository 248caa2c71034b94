package io.flotilla.node.grpc.group;

import com.google.common.util.concurrent.ListenableFuture;
import io.flotilla.node.grpc.call.CallScope;
import io.flotilla.node.grpc.call.Messages;
import io.flotilla.node.grpc.call.PeerCalls;
import io.flotilla.node.grpc.call.Retrying;
import io.flotilla.node.model.Coordinators;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.router.CoordinatorRoutes;
import io.flotilla.node.router.LeaderCall;
import io.flotilla.node.router.Router;
import io.flotilla.proto.internal.v1.CoordinatorServiceGrpc;
import io.flotilla.proto.internal.v1.CoordinatorServiceGrpc.CoordinatorServiceFutureStub;
import io.flotilla.proto.internal.v1.GroupSnapshot;
import io.flotilla.proto.internal.v1.ProposeGroupRequest;
import io.flotilla.proto.internal.v1.ProposeGroupResponse;
import io.flotilla.proto.internal.v1.ReadGroupsRequest;
import io.flotilla.proto.internal.v1.ReadGroupsResponse;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupOutcome;
import io.flotilla.proto.state.v1.OpenGroup;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.IntFunction;

/**
 * Sends requests to the leader of a group coordinator, with retries until the deadline.
 * Thread-safe; non-blocking.
 */
public final class GroupCalls {

  private final Router router;
  private final CoordinatorRoutes routes;
  private final Executor executor;

  public GroupCalls(Router router, CoordinatorRoutes routes, Executor executor) {
    this.router = router;
    this.routes = routes;
    this.executor = executor;
  }

  /** Runs an idempotent command. */
  CompletableFuture<ConsumerGroupOutcome> propose(ConsumerGroupCommand command, CallScope scope) {
    ProposeGroupRequest request =
        ProposeGroupRequest.newBuilder().setCommand(command.toByteString()).build();
    return ask(Coordinators.of(command.getGroup()), scope, stub -> stub.proposeGroup(request))
        .thenApply(GroupCalls::outcome);
  }

  private static ConsumerGroupOutcome outcome(ProposeGroupResponse response) {
    return Messages.parse(ConsumerGroupOutcome.parser(), response.getOutcome(), "an outcome");
  }

  /** Creates the consumer group if needed. Fails with GROUP_NOT_EMPTY while it has members. */
  CompletableFuture<ConsumerGroupOutcome> open(String group, CallScope scope) {
    ConsumerGroupCommand command =
        ConsumerGroupCommand.newBuilder()
            .setGroup(group)
            .setOpen(OpenGroup.getDefaultInstance())
            .build();
    return make(group, scope).thenCompose(made -> propose(command, scope));
  }

  /** Creates the coordinator of a consumer group, if it does not exist. */
  private CompletableFuture<Void> make(String group, CallScope scope) {
    return new Retrying(scope, true, executor).run(() -> routes.make(group));
  }

  /** Reads a consumer group. Fails with GROUP_NOT_FOUND if it does not exist. */
  CompletableFuture<GroupSnapshot> read(String group, boolean members, CallScope scope) {
    return read(
            ReadGroupsRequest.newBuilder()
                .setCoordinator(Coordinators.of(group))
                .addNames(group)
                .setMembers(members)
                .build(),
            scope)
        .thenApply(
            groups -> {
              if (groups.isEmpty()) {
                throw notFound(group);
              }
              return groups.get(0);
            });
  }

  static FlotillaException notFound(String group) {
    return new FlotillaException(
        ErrorReason.ERROR_REASON_GROUP_NOT_FOUND, "there is no consumer group \"" + group + "\"");
  }

  /** Reads the consumer groups of a coordinator, sorted by name. */
  CompletableFuture<List<GroupSnapshot>> read(ReadGroupsRequest request, CallScope scope) {
    return routes
        .isMade(request.getCoordinator())
        .thenCompose(
            made ->
                made
                    ? ask(request.getCoordinator(), scope, stub -> stub.readGroups(request))
                        .thenApply(ReadGroupsResponse::getGroupsList)
                    : CompletableFuture.completedFuture(List.of()));
  }

  /** The last known leader of a coordinator; 0 if unknown. */
  int leaderOf(long coordinator) {
    return routes.leaderOf(coordinator).nodeId(router.nodeId());
  }

  private <T> CompletableFuture<T> ask(
      long coordinator,
      CallScope scope,
      Function<CoordinatorServiceFutureStub, ListenableFuture<T>> call) {
    // CoordinatorService serves this node's requests, too, so both cases are a call.
    IntFunction<CompletableFuture<T>> send =
        node ->
            PeerCalls.future(
                call.apply(
                    scope.toPeer(CoordinatorServiceGrpc.newFutureStub(router.channel(node)))));
    LeaderCall leader = new LeaderCall(router, false);
    String what = "coordinator " + coordinator;
    return new Retrying(scope, true, executor)
        .run(
            () ->
                leader.on(
                    routes.leaderOf(coordinator), what, () -> send.apply(router.nodeId()), send));
  }
}
