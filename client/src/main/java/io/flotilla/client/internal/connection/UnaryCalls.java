package io.flotilla.client.internal.connection;

import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.FlotillaClientException.Kind;
import io.flotilla.client.ServerAttempt;
import io.flotilla.client.ServerAttempt.Reached;
import io.flotilla.client.internal.common.Deadlines;
import io.flotilla.proto.types.v1.Retry;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/**
 * Makes unary calls in the caller's thread. Tries one server after the other until one answers or
 * the request timeout expires. If none can be reached, it stops at the connect timeout.
 * Thread-safe.
 */
public final class UnaryCalls {

  /** The timeout of one attempt of a read-only call, after which another server is tried. */
  private static final Duration ATTEMPT_MAX = Duration.ofSeconds(10);

  /** Whether a call may be retried when its result is unknown. */
  public enum Repeat {
    /** Read-only: retried, with a timeout for each attempt. */
    READ,
    /** An idempotent change: retried. */
    IDEMPOTENT,
    /** Not retried: the caller must check the result. */
    ONCE
  }

  private final Servers servers;
  private final Channels channels;
  private final Duration connectTimeout;
  private final AtomicInteger preferred = new AtomicInteger();

  /**
   * @param connectTimeout how long to keep trying while no server is reachable
   */
  UnaryCalls(Servers servers, Channels channels, Duration connectTimeout) {
    this.servers = servers;
    this.channels = channels;
    this.connectTimeout = connectTimeout;
  }

  public <S extends AbstractStub<S>, T> T call(
      Function<Channel, S> stub, Function<S, T> request, Repeat repeat, Duration timeout) {
    long deadline = Deadlines.deadline(timeout);
    long connected = Deadlines.deadline(connectTimeout);
    // Which server is tried first depends on other calls, so errors list them in the given order.
    List<Address> given = servers.all();
    Map<Address, ServerAttempt> attempts =
        new TreeMap<>(
            Comparator.<Address>comparingInt(given::indexOf).thenComparing(Address::toString));
    int failures = 0;
    CallError before = null;
    while (true) {
      List<Address> all = servers.all();
      int index = Math.floorMod(preferred.get(), all.size());
      if (failures == 0 && servers.avoided(all.get(index))) { // It may answer, but slowly.
        index = Math.max(0, all.indexOf(servers.any()));
        preferred.set(index);
      }
      Address server = all.get(index);
      long nanos = attemptNanos(deadline - System.nanoTime(), repeat);
      try {
        S at = stub.apply(channels.to(ServerRoute.proxied(server)));
        return request.apply(at.withDeadlineAfter(nanos, TimeUnit.NANOSECONDS));
      } catch (StatusRuntimeException e) {
        CallError error = CallErrors.read(e);
        // An unanswered change may have happened, which the previous error would deny.
        boolean lastRead = repeat == Repeat.READ && nanos < ATTEMPT_MAX.toNanos();
        if (before != null
            && (CallErrors.neverStarted(e.getStatus()) || (lastRead && hides(error, before)))) {
          throw exhausted(before, attempts, repeat, timeout); // Report the previous error.
        }
        before = error;
        failures++;
        attempts.put(
            server, new ServerAttempt(server.toString(), error.reached(), error.message()));
        preferred.compareAndSet(index, (index + 1) % all.size());
        if (!mayRepeat(error, repeat)) {
          throw error.toException(
              error.kind(), error.message(), new ArrayList<>(attempts.values()));
        }
        long pause = pauseNanos(error, failures, all.size());
        boolean alone = noneReached(attempts) && attempts.keySet().containsAll(all);
        long end = alone && connected - deadline < 0 ? connected : deadline;
        if (end - System.nanoTime() <= pause) {
          throw exhausted(error, attempts, repeat, timeout);
        }
        LockSupport.parkNanos(pause);
        if (Thread.currentThread().isInterrupted()) {
          throw error.toException(
              error.kind(), "interrupted while retrying: " + error.message(), List.of());
        }
      }
    }
  }

  /** Whether a mere timeout follows an answer that said what is wrong. */
  private static boolean hides(CallError error, CallError before) {
    return error.code() == Status.Code.DEADLINE_EXCEEDED
        && error.reached() != Reached.GRPC_ANSWERED
        && before.reached() == Reached.GRPC_ANSWERED;
  }

  private static long attemptNanos(long left, Repeat repeat) {
    long most = repeat == Repeat.READ ? Math.min(left, ATTEMPT_MAX.toNanos()) : left;
    return Math.max(1, most);
  }

  private static boolean mayRepeat(CallError error, Repeat repeat) {
    return error.unreachable()
        || (error.retryable()
            && (repeat != Repeat.ONCE || error.retry() != Retry.RETRY_UNKNOWN_OUTCOME));
  }

  /** No pause until each server was tried once, then a growing backoff. */
  private static long pauseNanos(CallError error, int failures, int servers) {
    int rounds = failures / servers;
    long ms =
        rounds == 0 && error.retryAfterMs() == 0
            ? 0
            : RetryPause.pauseMs(Math.max(1, rounds + 1), error.retryAfterMs());
    return TimeUnit.MILLISECONDS.toNanos(ms);
  }

  private static boolean noneReached(Map<Address, ServerAttempt> attempts) {
    return attempts.values().stream()
        .allMatch(attempt -> attempt.reached().compareTo(Reached.CONNECTED) < 0);
  }

  private static FlotillaClientException exhausted(
      CallError last, Map<Address, ServerAttempt> attempts, Repeat repeat, Duration timeout) {
    boolean nobody = noneReached(attempts);
    Kind kind =
        nobody
            ? Kind.UNREACHABLE
            : repeat == Repeat.READ && last.retryable() ? Kind.RETRY : last.kind();
    String text =
        nobody
            ? "no server could be reached: "
                + attempts.keySet()
                + "; the last one: "
                + last.message()
            : "no answer within " + Deadlines.text(timeout) + "; the last one: " + last.message();
    return last.toException(kind, text, new ArrayList<>(attempts.values()));
  }
}
