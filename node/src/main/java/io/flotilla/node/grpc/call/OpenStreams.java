package io.flotilla.node.grpc.call;

import io.flotilla.node.grpc.call.CallThreads.Alarm;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.GoAway;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The streams that are open, so that all of them can be told when the node leaves. When a
 * connection has become old, which gRPC tells the client, its streams are told to be opened anew:
 * not all at once, and in time before the connection is cut off. Thread-safe.
 */
public final class OpenStreams {

  /** gRPC makes connections a tenth older or younger than it is told, so that they spread. */
  private static final double AGE_SPREAD = 0.1;

  /** How long a stream may take to end in order once its grace is over. */
  public static final Duration END_MAX = Duration.ofSeconds(1);

  private static final GoAway LOST =
      message("what the caller may do has changed: open a new stream", END_MAX);

  private static final GoAway TOKEN_ENDS =
      message("the token ends: open a new stream with a new one", Caller.ENDED_GRACE.dividedBy(2));

  /** What happens when a stream is old, and whose it is. */
  private record Open(Alarm old, Caller caller) {}

  private final Map<Leaving, Open> streams = new ConcurrentHashMap<>();
  private final Executor executor;
  private final Duration ageMax;
  private final Duration grace;
  private final Duration silenceMax;

  /**
   * @param ageMax how long a connection may live
   * @param grace how long a stream may go on that was told to go away
   * @param silenceMax how long a client may hear nothing on a stream
   */
  public OpenStreams(Executor executor, Duration ageMax, Duration grace, Duration silenceMax) {
    this.executor = executor;
    this.ageMax = ageMax;
    this.grace = grace;
    this.silenceMax = silenceMax;
  }

  /** A stream that can be asked to go elsewhere; hands off, never blocks. */
  @FunctionalInterface
  public interface Leaving {
    void goAway(GoAway goAway);
  }

  public Duration silenceMax() {
    return silenceMax;
  }

  public void add(Leaving stream) {
    double spread = 1 + AGE_SPREAD * (1 + ThreadLocalRandom.current().nextDouble());
    long leftMs = (long) (ageMax.toMillis() * spread) - CallScope.connectedFor().toMillis();
    Caller caller = CallScope.current().caller();
    long tokenMs = caller.validMs();
    GoAway old =
        tokenMs < leftMs + grace.toMillis()
            ? TOKEN_ENDS
            : message("the stream is old: open a new one", grace);
    Alarm alarm =
        CallThreads.after(
            Math.max(0, Math.min(leftMs, tokenMs)), executor, () -> stream.goAway(old));
    streams.put(stream, new Open(alarm, caller));
    if (!caller.holds()) { // Since the stream was asked for.
      stream.goAway(LOST);
    }
  }

  /** How long connections must outlive their age, so that streams have the whole grace. */
  public static Duration connectionGrace(Duration ageMax, Duration grace) {
    return grace.plus(Duration.ofMillis((long) (ageMax.toMillis() * 4 * AGE_SPREAD)));
  }

  /** What a stream ends with, when it was told to go away. */
  public static FlotillaException end(GoAway goAway) {
    return new FlotillaException(ErrorReason.ERROR_REASON_STREAM_ENDED, goAway.getMessage());
  }

  public void remove(Leaving stream) {
    Open open = streams.remove(stream);
    if (open != null) {
      open.old.cancel();
    }
  }

  /** Users or rules have changed: ends streams whose callers lost a right, or are locked out. */
  public void checkCallers() {
    streams.forEach(
        (stream, open) -> {
          if (!open.caller.holds()) {
            stream.goAway(LOST);
          }
        });
  }

  /** Records again which of them would be refused, where the node only observes. */
  public void tellTolerated() {
    streams.values().forEach(open -> open.caller.tellTolerated());
  }

  /** Tells all of them. */
  public void goAway(String why, Duration within) {
    GoAway goAway = message(why, within);
    streams.keySet().forEach(stream -> stream.goAway(goAway));
  }

  private static GoAway message(String why, Duration within) {
    return GoAway.newBuilder().setMessage(why).setGraceMs(within.toMillis()).build();
  }
}
