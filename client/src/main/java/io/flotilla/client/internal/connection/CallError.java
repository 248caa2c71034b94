package io.flotilla.client.internal.connection;

import com.google.rpc.Code;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.FlotillaClientException.Kind;
import io.flotilla.client.Leader;
import io.flotilla.client.ServerAttempt;
import io.flotilla.client.ServerAttempt.Reached;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.ErrorSpec;
import io.flotilla.proto.types.v1.Retry;
import io.flotilla.retry.ErrorCatalogue;
import io.flotilla.retry.ErrorClass;
import io.grpc.Status;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The error of a call, a stream or one item of a stream, in one form for all sources. Immutable;
 * built by {@link CallErrors} only.
 *
 * @param reason from the error catalogue; UNSPECIFIED when the cluster sent none
 * @param code the gRPC status code
 * @param message human-readable text
 * @param metadata machine-readable details
 * @param leader the node to call instead; null when not given
 * @param retryAfterMs wait at least this long; 0 when not given
 * @param reached how far the call got
 * @param cause what the transport threw; null for an error that a server returned
 */
public record CallError(
    ErrorReason reason,
    Status.Code code,
    String message,
    Map<String, String> metadata,
    @Nullable Leader leader,
    long retryAfterMs,
    Reached reached,
    @Nullable Throwable cause) {

  /** Creates an error that the client raises itself, in the same form as the cluster's errors. */
  public static FlotillaClientException byClient(
      ErrorReason reason, Status.Code code, String message) {
    var details =
        new FlotillaClientException.Details(reason, code.name(), Map.of(), null, List.of());
    return new FlotillaClientException(Kind.REFUSED, message, details, null);
  }

  public boolean is(ErrorReason other) {
    return reason == other;
  }

  private ErrorSpec spec() {
    return ErrorCatalogue.spec(reason, Code.forNumber(code.value()));
  }

  /** Whether and how the call may be retried. */
  Retry retry() {
    return spec().getRetry();
  }

  public ErrorClass errorClass() {
    return ErrorClass.of(spec());
  }

  /** Whether the error passes by itself, so that a call retries until its timeout. */
  public boolean retryable() {
    return errorClass() == ErrorClass.TRANSIENT;
  }

  /** Whether the error never passes, so that even a consumer stops trying. */
  public boolean permanent() {
    return errorClass() == ErrorClass.PERMANENT;
  }

  /** Whether the server or its connection is at fault, so that another one should be tried. */
  public boolean serverFault() {
    return unreachable() || retry() == Retry.RETRY_ELSEWHERE || (outcomeUnknown() && !permanent());
  }

  /** Whether the server itself is down, as opposed to a leader or a group's coordinator. */
  public boolean serverDown() {
    return is(ErrorReason.ERROR_REASON_UNSPECIFIED)
        || is(ErrorReason.ERROR_REASON_STARTING)
        || is(ErrorReason.ERROR_REASON_RULES_STALE)
        || is(ErrorReason.ERROR_REASON_SHUTTING_DOWN);
  }

  /** Whether no server received the call, so nothing was written. */
  public boolean unreachable() {
    return reached.compareTo(Reached.CONNECTED) < 0;
  }

  /** Whether the write may have happened. An internal error of a node does not rule that out. */
  public boolean outcomeUnknown() {
    if (unreachable()) {
      return false;
    }
    return retry() == Retry.RETRY_UNKNOWN_OUTCOME
        || code == Status.Code.INTERNAL
        || code == Status.Code.DATA_LOSS
        || code == Status.Code.UNKNOWN;
  }

  /** The kind of error to report to the caller after the last attempt. */
  public Kind kind() {
    if (unreachable()) {
      return Kind.UNREACHABLE;
    }
    if (code == Status.Code.DATA_LOSS) {
      return Kind.DATA_LOSS;
    }
    if (outcomeUnknown()) {
      return Kind.OUTCOME_UNKNOWN;
    }
    return retryable() ? Kind.RETRY : Kind.REFUSED;
  }

  public FlotillaClientException toException() {
    return toException(kind(), message, List.of());
  }

  public FlotillaClientException toException(Kind as, String text, List<ServerAttempt> attempts) {
    var details =
        new FlotillaClientException.Details(
            reason == ErrorReason.ERROR_REASON_UNSPECIFIED ? null : reason,
            code.name(),
            metadata,
            leader,
            attempts);
    return new FlotillaClientException(as, text, details, cause);
  }
}
