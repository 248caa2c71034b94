package io.flotilla.node.membership;

import com.google.common.collect.EvictingQueue;
import com.google.protobuf.ByteString;
import io.flotilla.node.router.NodeChannels;
import io.flotilla.node.router.PeerChannels;
import io.flotilla.proto.internal.v1.EchoRequest;
import io.flotilla.proto.internal.v1.PeerServiceGrpc;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Measures the link to one other node with echo calls, on a connection of its own. A distant node
 * must not look slow, so only the time beyond five times the fastest echo counts as delay. Confined
 * to the monitor's thread; never blocks.
 */
final class LinkProbe implements AutoCloseable {

  private static final Duration ECHO_MAX = Duration.ofSeconds(Samples.SECONDS);

  /** The first echoes are empty. They find the round-trip time even if the link is thin already. */
  private static final int EMPTY_ECHOES = 3;

  private static final ByteString PAYLOAD = incompressible();
  private static final long REFUSED = -1;

  final Samples lateMs = new Samples();
  private final Queue<Long> recentMs = EvictingQueue.create(5);
  private final NodeChannels channels;
  private final int node;

  /** The node's usual channel, which is replaced when its address or encryption changes. */
  private @Nullable ManagedChannel shared;

  private @Nullable ManagedChannel channel;
  private @Nullable CompletableFuture<Long> runningMs;
  private long sentNanos;
  private long bestMs = ECHO_MAX.toMillis();
  private long lastMs;
  private long worstMs;
  private long echoes;

  LinkProbe(NodeChannels channels, int node) {
    this.channels = channels;
    this.node = node;
  }

  private static ByteString incompressible() {
    byte[] bytes = new byte[HealthMonitor.ECHO_BYTES];
    new Random(0).nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  /** Checks the running echo. An unfinished one counts with its age. */
  void poll() {
    if (runningMs != null && !runningMs.isDone()) {
      lastMs = msSince(sentNanos);
    } else if (runningMs != null) {
      lastMs = runningMs.join();
      runningMs = null;
      if (lastMs == REFUSED) {
        close();
      } else {
        bestMs = Math.min(bestMs, lastMs);
        recentMs.add(lastMs);
        echoes++;
      }
    }
    worstMs = Math.max(worstMs, lastMs - HealthVerdict.FACTOR * bestMs);
  }

  /** Records the second's worst echo: even heavy loss delays only every other one. */
  void endSecond() {
    lateMs.add(worstMs);
    worstMs = 0;
  }

  /** Whether this link must be probed more often, because it was slow a moment ago. */
  boolean isSuspect() {
    return Math.max(worstMs, lateMs.worst(1)) > HealthVerdict.LINK_MS_MAX;
  }

  /** The fastest of the last few echoes; empty if the node does not answer. */
  Optional<Long> roundTripMs() {
    return recentMs.stream().min(Long::compare);
  }

  /** Starts an echo, unless one is running. */
  void send() {
    ManagedChannel usual = channels.to(node);
    if (!usual.equals(shared)) {
      close();
      shared = usual;
      bestMs = ECHO_MAX.toMillis();
      echoes = 0;
    }
    if (runningMs == null) {
      channel = channel == null ? channels.open(node) : channel;
      sentNanos = System.nanoTime();
      runningMs = echo(channel, echoes < EMPTY_ECHOES ? ByteString.EMPTY : PAYLOAD, sentNanos);
    }
  }

  private static CompletableFuture<Long> echo(ManagedChannel to, ByteString payload, long began) {
    var call =
        PeerServiceGrpc.newFutureStub(to)
            .withDeadlineAfter(ECHO_MAX)
            .echo(EchoRequest.newBuilder().setPayload(payload).build());
    return PeerChannels.future(call, fault -> fault)
        .handle(
            (response, fault) ->
                fault == null
                        || Status.fromThrowable(fault).getCode() == Status.Code.DEADLINE_EXCEEDED
                    ? msSince(began)
                    : REFUSED);
  }

  private static long msSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
  }

  /** Disconnects, and forgets the delays but not the best time. {@link #send} connects again. */
  @Override
  public void close() {
    if (channel != null) {
      channel.shutdownNow();
    }
    channel = null;
    runningMs = null;
    lastMs = 0;
    worstMs = 0;
    lateMs.clear();
    recentMs.clear();
  }
}
