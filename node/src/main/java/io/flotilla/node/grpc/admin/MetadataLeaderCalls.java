package io.flotilla.node.grpc.admin;

import com.google.common.util.concurrent.ListenableFuture;
import io.flotilla.node.grpc.call.CallScope;
import io.flotilla.node.grpc.call.PeerCalls;
import io.flotilla.node.grpc.call.Retrying;
import io.flotilla.node.router.Route;
import io.flotilla.node.router.Router;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.AdminServiceGrpc.AdminServiceFutureStub;
import io.grpc.Channel;
import io.grpc.stub.AbstractStub;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs a change of the metadata where its leader is: here, or by passing the call on to that node.
 * Changes are made repeatable by the caller, so unknown outcomes are tried again, too. Thread-safe.
 */
final class MetadataLeaderCalls {

  private final Router router;
  private final Executor executor;

  MetadataLeaderCalls(Router router, Executor executor) {
    this.router = router;
    this.executor = executor;
  }

  <T> CompletableFuture<T> run(
      CallScope scope,
      Supplier<CompletableFuture<T>> here,
      Function<AdminServiceFutureStub, ListenableFuture<T>> there) {
    return run(scope, here, AdminServiceGrpc::newFutureStub, there);
  }

  /**
   * @param stubs of the service that has the call
   */
  <S extends AbstractStub<S>, T> CompletableFuture<T> run(
      CallScope scope,
      Supplier<CompletableFuture<T>> here,
      Function<Channel, S> stubs,
      Function<S, ListenableFuture<T>> there) {
    return new Retrying(scope, true, executor)
        .run(
            () -> {
              Route route = router.metadataLeader();
              if (route instanceof Route.Here) {
                return here.get();
              }
              int leader = route.nodeToAsk("the metadata", scope.direct());
              S stub = stubs.apply(router.channel(leader));
              return PeerCalls.future(there.apply(scope.toPeer(stub)));
            });
  }

  /**
   * Completes when this node's metadata image has all that was committed to the metadata by now.
   */
  CompletableFuture<Void> seen(CallScope scope) {
    return new Retrying(scope, true, executor).catchUp(router::catchUp);
  }
}
