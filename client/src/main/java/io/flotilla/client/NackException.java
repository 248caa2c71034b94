package io.flotilla.client;

import io.flotilla.client.internal.common.Arguments;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Thrown by the handler of a {@link Worker} to choose what follows a failure. Operators see the
 * first 200 characters of its message. Unlike other exceptions of a handler, it is not logged.
 */
public final class NackException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  /** What happens to the event. */
  public enum Action {
    /** It is retried after a backoff, unless this was its last attempt. */
    RETRY,
    /** It is parked now, or copied to the dead-letter topic. */
    NO_RETRY,
    /** It is delivered again at once, and this was no attempt. */
    RELEASE
  }

  private final Action action;
  private final @Nullable Duration backoff;

  private NackException(String reason, Action action, @Nullable Duration backoff) {
    super(reason);
    Arguments.notNull("reason", reason);
    this.action = action;
    this.backoff = backoff;
  }

  /** The attempt has failed, and the usual backoff follows. */
  public static NackException retry(String reason) {
    return new NackException(reason, Action.RETRY, null);
  }

  /** The attempt has failed, and this backoff follows. More than 7 days count as 7 days. */
  public static NackException retryAfter(Duration backoff, String reason) {
    Arguments.duration("backoff", backoff, Duration.ZERO);
    return new NackException(reason, Action.RETRY, backoff);
  }

  /** The attempt has failed, and another would fail, too. */
  public static NackException noRetry(String reason) {
    return new NackException(reason, Action.NO_RETRY, null);
  }

  /**
   * The handler has done nothing with the event, for example because it cannot work any more. Close
   * the worker first, or it may get the event again immediately.
   */
  public static NackException release() {
    return new NackException("not begun", Action.RELEASE, null);
  }

  public Action action() {
    return action;
  }

  /** Empty: the worker's usual backoff. */
  public Optional<Duration> backoff() {
    return Optional.ofNullable(backoff);
  }
}
