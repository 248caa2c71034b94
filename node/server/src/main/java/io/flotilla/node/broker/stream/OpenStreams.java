package io.flotilla.node.broker.stream;

import io.flotilla.node.broker.request.Caller;
import io.flotilla.node.broker.request.CurrentRules;
import io.flotilla.node.broker.stream.CallThreads.Alarm;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.GoAway;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the open streams, so that all can be notified when the node shuts down. When a connection
 * reaches its maximum age, the listener notifies the client, and this class sends GoAway on each
 * stream so that the client reopens it. These messages are staggered, and are sent before the
 * connection is closed. Thread-safe.
 */
public final class OpenStreams {

  /** gRPC varies the maximum connection age by 10 % either way, to spread reconnects. */
  private static final double AGE_SPREAD = 0.1;

  /** How long a stream may take to end cleanly after its grace period. */
  public static final Duration END_MAX = Duration.ofSeconds(1);

  /** Ends the stream of a caller that has lost a permission. */
  public static final GoAway LOST =
      message(
          "the caller's permissions have changed, or cannot be confirmed: open a new stream",
          END_MAX);

  private static final Duration REDIRECT_GRACE = Duration.ofSeconds(3);

  private static final GoAway TOKEN_ENDS =
      message(
          "the token expires: open a new stream with a new token", Caller.ENDED_GRACE.dividedBy(2));

  /** A stream's timer for the maximum connection age, and its caller. */
  private record Open(Alarm old, Caller caller) {}

  private final Map<Leaving, Open> streams = new ConcurrentHashMap<>();
  private final Executor executor;
  private final Duration ageMax;
  private final Duration grace;
  private final Duration silenceMax;
  private volatile @Nullable GoAway shutdown;

  /**
   * @param ageMax the maximum age of a connection
   * @param grace how long a stream may continue after GoAway
   * @param silenceMax the longest time that a stream may send nothing to its client
   */
  public OpenStreams(Executor executor, Duration ageMax, Duration grace, Duration silenceMax) {
    this.executor = executor;
    this.ageMax = ageMax;
    this.grace = grace;
    this.silenceMax = silenceMax;
  }

  /** A stream that can be asked to reconnect elsewhere. Only hands off; never blocks. */
  @FunctionalInterface
  interface Leaving {
    void goAway(GoAway goAway);
  }

  Duration silenceMax() {
    return silenceMax;
  }

  void add(Leaving stream, Caller caller, Duration connectionAge) {
    double spread = 1 + AGE_SPREAD * (1 + ThreadLocalRandom.current().nextDouble());
    long leftMs = (long) (ageMax.toMillis() * spread) - connectionAge.toMillis();

    long tokenMs = caller.validMs();
    GoAway old =
        tokenMs < leftMs + grace.toMillis()
            ? TOKEN_ENDS
            : message("the stream has reached its maximum age: open a new one", grace);
    Alarm alarm =
        CallThreads.after(
            Math.max(0, Math.min(leftMs, tokenMs)), executor, () -> stream.goAway(old));
    streams.put(stream, new Open(alarm, caller));
    GoAway missed = shutdown;
    if (missed != null) {
      stream.goAway(missed);
    }
    if (!caller.holds()) { // Permissions may have changed since the call began.
      stream.goAway(LOST);
    }
  }

  /** How long a connection must outlive its maximum age, so that streams get their full grace. */
  public Duration connectionGrace() {
    return grace.plus(Duration.ofMillis((long) (ageMax.toMillis() * 4 * AGE_SPREAD)));
  }

  /** The error that ends a stream after GoAway. */
  public static FlotillaException end(GoAway goAway) {
    return new FlotillaException(ErrorReason.ERROR_REASON_STREAM_ENDED, goAway.getMessage());
  }

  void remove(Leaving stream) {
    Open open = streams.remove(stream);
    if (open != null) {
      open.old.cancel();
    }
  }

  /**
   * Ends the streams whose callers lost a permission or are locked out. Called when users or rules
   * change, and when the {@link CurrentRules} expire.
   */
  public void checkCallers() {
    streams.forEach(
        (stream, open) -> {
          if (!open.caller.holds()) {
            stream.goAway(LOST);
          }
        });
  }

  /** In the mode observe, records again which streams would be rejected. */
  public void reportTolerated() {
    streams.values().forEach(open -> open.caller.reportTolerated());
  }

  /** Sends GoAway on the streams that are open now. A client may know no other node, and return. */
  public void redirect(String why) {
    GoAway goAway = message(why, REDIRECT_GRACE);
    streams.keySet().forEach(stream -> stream.goAway(goAway));
  }

  /** Sends GoAway on all streams, also on those that start later. */
  public void goAway(String why, Duration within) {
    GoAway goAway = message(why, within);
    shutdown = goAway;
    streams.keySet().forEach(stream -> stream.goAway(goAway));
  }

  private static GoAway message(String why, Duration within) {
    return GoAway.newBuilder().setMessage(why).setGraceMs(within.toMillis()).build();
  }
}
