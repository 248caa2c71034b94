package io.flotilla.node.router;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.ListMultimap;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.flotilla.node.net.Payer;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The channels to one other node for the calls that users cause. Users never share a channel. So
 * that node can delay or close a user's connections as if the user had opened them. A user gets as
 * many as its open calls need, and those are charged on this node. Thread-safe.
 */
final class UserChannels {
  /**
   * A node closes a connection that resets over 200 streams a second, and each cancelled call is
   * such a reset. So a channel has fewer calls, and a cancelled one still counts for a while.
   */
  private static final int CALLS_MAX = 150;

  private static final ImmutableSet<Status.Code> RESET =
      ImmutableSet.of(Status.Code.CANCELLED, Status.Code.DEADLINE_EXCEEDED);

  private static final Executor AFTER_RESET =
      CompletableFuture.delayedExecutor(2, TimeUnit.SECONDS, Runnable::run);

  private static final int IDLE_SECONDS_MAX = 60;

  /** Keepalive detects a paused node only after the handshake. */
  private static final int CONNECTING_SECONDS_MAX = 15;

  private static final Executor IN_A_SECOND =
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run);

  private static final class Entry {
    final ManagedChannel channel;
    int calls;
    int idleSeconds;
    int connectingSeconds;

    Entry(ManagedChannel channel) {
      this.channel = channel;
    }
  }

  private final Supplier<ManagedChannel> open;

  @GuardedBy("this")
  private final ListMultimap<String, Entry> byUser = ArrayListMultimap.create();

  UserChannels(Supplier<ManagedChannel> open) {
    this.open = open;
  }

  /** The call must be started. */
  <Q, A> ClientCall<Q, A> newCall(Payer payer, MethodDescriptor<Q, A> method, CallOptions options) {
    Entry entry = acquire(payer.user());
    return new SimpleForwardingClientCall<>(entry.channel.newCall(method, options)) {
      @Override
      public void start(ClientCall.Listener<A> listener, Metadata headers) {
        payer.addTo(headers);
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              @Override
              public void onClose(Status status, Metadata trailers) {
                if (RESET.contains(status.getCode())) {
                  AFTER_RESET.execute(() -> release(entry));
                } else {
                  release(entry);
                }
                super.onClose(status, trailers);
              }
            },
            headers);
      }
    };
  }

  /** Skips a channel that has failed: it would reject calls for a while after the node is back. */
  private synchronized Entry acquire(String user) {
    Entry entry =
        byUser.get(user).stream()
            .filter(each -> each.calls < CALLS_MAX && !hasFailed(each.channel))
            .findFirst()
            .orElseGet(() -> add(user));
    entry.calls++;
    entry.idleSeconds = 0;
    return entry;
  }

  @GuardedBy("this")
  private Entry add(String user) {
    Entry entry = new Entry(open.get());
    byUser.put(user, entry);
    IN_A_SECOND.execute(() -> check(user, entry));
    return entry;
  }

  private synchronized void release(Entry entry) {
    entry.calls--;
  }

  private void check(String user, Entry entry) {
    if (removeIfUseless(user, entry)) {
      entry.channel.shutdownNow();
    } else if (!entry.channel.isShutdown()) {
      IN_A_SECOND.execute(() -> check(user, entry));
    }
  }

  private synchronized boolean removeIfUseless(String user, Entry entry) {
    boolean connecting = entry.channel.getState(false) == ConnectivityState.CONNECTING;
    entry.connectingSeconds = connecting ? entry.connectingSeconds + 1 : 0;
    boolean unused =
        entry.calls == 0 && (hasFailed(entry.channel) || ++entry.idleSeconds >= IDLE_SECONDS_MAX);
    return (unused || entry.connectingSeconds >= CONNECTING_SECONDS_MAX)
        && byUser.remove(user, entry);
  }

  static boolean hasFailed(ManagedChannel channel) {
    return channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE;
  }

  synchronized List<ManagedChannel> all() {
    return byUser.values().stream().map(entry -> entry.channel).toList();
  }
}
