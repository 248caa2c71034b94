package io.flotilla.node.broker.request;

import com.google.common.util.concurrent.ListenableFuture;
import io.flotilla.node.router.PeerChannels;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Unary calls to other nodes, as JDK futures that fail with Flotilla's errors. Stateless. */
public final class PeerCalls {

  private PeerCalls() {}

  /** The future completes on the channel's thread, so callbacks must not block. */
  public static <T> CompletableFuture<T> future(ListenableFuture<T> call) {
    return PeerChannels.future(call, StatusMapper::fromPeer);
  }

  /** The results, in order. Completes when all futures have, and fails if one of them failed. */
  public static <T> CompletableFuture<List<T>> all(List<CompletableFuture<T>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> futures.stream().map(CompletableFuture::join).toList());
  }
}
