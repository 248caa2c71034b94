package org.apache.ratis.grpc.server;

import java.io.IOException;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.grpc.server.GrpcLogAppender.StreamObservers;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCallStreamObserver;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the pairs of streams (entries and heartbeats) from a leader to one follower, and cancels
 * all of them when the appender ends. Ratis 3.3 closes only the last pair, and only if it is
 * interrupted between two entries and the follower still responds. When one stream of a pair fails,
 * Ratis leaks the other. That happens while the follower does not have the group yet. Leaked
 * streams stay open as long as the connection, and keep the group in memory on both sides.
 *
 * <p>It also delays new streams while the follower cannot be reached, and entries while their
 * stream is full.
 *
 * <p>Nothing may be cancelled while the appender runs, because Ratis would treat that as a failure
 * of the current pair. Confined to the appender's thread.
 */
public final class AppendStreams {

  private static final Logger LOG = LoggerFactory.getLogger(AppendStreams.class);
  private static final long RECONNECT_NANOS = 500_000_000;
  private static final long POLL_NANOS = 50_000_000;
  private static final long FULL_POLL_NANOS = 1_000_000;

  private final GrpcLogAppender appender;
  private final UnansweredAppends unanswered;
  // Weak references, so that streams that ended with a lost connection can be collected.
  private final List<WeakReference<StreamObservers>> opened = new ArrayList<>();
  private @Nullable StreamObservers last;
  private long attemptNanos = System.nanoTime();

  public AppendStreams(GrpcLogAppender appender, UnansweredAppends unanswered) {
    this.appender = appender;
    this.unanswered = unanswered;
  }

  /** Records a request that is about to be sent. Call it under the appender's lock. */
  public void sending(AppendEntriesRequestProto request) {
    unanswered.add(request, currentPair() == null);
  }

  /** Whether the follower has yet to answer entries on the current stream. */
  public boolean awaitsReply() {
    return currentPair() != null && unanswered.any();
  }

  /** Records the current pair of streams. */
  public void recordCurrent() {
    StreamObservers now = currentPair();
    if (now != null && !now.equals(last)) {
      opened.removeIf(before -> before.get() == null);
      opened.add(new WeakReference<>(now));
    }
    last = now;
  }

  /**
   * Waits while there are no streams and the last attempt to connect to the follower has failed,
   * for at most half a second since the previous call.
   */
  public void awaitConnection() {
    while (currentPair() == null
        && System.nanoTime() - attemptNanos < RECONNECT_NANOS
        && !Thread.currentThread().isInterrupted()
        && isUnreachable()) {
      LockSupport.parkNanos(POLL_NANOS);
    }
    attemptNanos = System.nanoTime();
  }

  /** Waits while the stream for entries is full, but only until a heartbeat is due. */
  public void awaitCapacity() {
    while (isFull()
        && appender.getHeartbeatWaitTimeMs() > 0
        && appender.isRunning()
        && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(FULL_POLL_NANOS);
    }
  }

  /** Whether there are entries to send, and flow control or a rejection holds them back. */
  public boolean isFull() {
    StreamObservers pair = currentPair();
    return pair != null
        && pair.appendLog instanceof ClientCallStreamObserver<?> stream
        && (!stream.isReady() || unanswered.holdsBack())
        && appender.hasAppendEntries();
  }

  private boolean isUnreachable() {
    try {
      var client = appender.getServerRpc().getProxies().getProxy(appender.getFollowerId());
      return client.channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE;
    } catch (IOException e) {
      LOG.debug("the server is being closed", e);
      return false;
    }
  }

  /** Cancels all recorded pairs. Called when the appender has ended. */
  public void end() {
    recordCurrent();
    last = null;
    for (WeakReference<StreamObservers> one : opened) {
      StreamObservers pair = one.get();
      if (pair != null) {
        cancel(pair.appendLog);
        cancel(pair.heartbeat);
      }
    }
    opened.clear();
  }

  private static void cancel(@Nullable Object stream) {
    if (stream instanceof ClientCallStreamObserver<?> call) {
      call.cancel("the appender has ended", null);
    }
  }

  private @Nullable StreamObservers currentPair() {
    return appender.appendLogRequestObserver;
  }
}
