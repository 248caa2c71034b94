package io.flotilla.client.internal.connection;

import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.ErrorSpec;
import io.flotilla.proto.types.v1.Options;
import io.flotilla.proto.types.v1.Retry;
import io.grpc.Status;

/**
 * Reads the protobuf options of each {@link ErrorReason}: its gRPC status code, and whether the
 * call may be retried. The client keeps no copy of this information. Pure.
 */
final class ErrorSpecs {

  private static final String PREFIX = "ERROR_REASON_";

  private ErrorSpecs() {}

  /** The reason with this short name; UNSPECIFIED for names that this client does not know. */
  static ErrorReason byShortName(String name) {
    var value = ErrorReason.getDescriptor().findValueByName(PREFIX + name);
    return value == null ? ErrorReason.ERROR_REASON_UNSPECIFIED : ErrorReason.valueOf(value);
  }

  /** The status code that belongs to a reason. */
  static Status.Code codeOf(ErrorReason reason) {
    return Status.fromCodeValue(spec(reason).getCode()).getCode();
  }

  /** The retry policy for a reason. For an unknown reason, the status code decides. */
  static Retry retryOf(ErrorReason reason, Status.Code code) {
    if (reason == ErrorReason.UNRECOGNIZED || reason == ErrorReason.ERROR_REASON_UNSPECIFIED) {
      return retryOf(code);
    }
    return spec(reason).getRetry();
  }

  /** The retry policy for a status without a reason, which comes from the transport or a proxy. */
  static Retry retryOf(Status.Code code) {
    return switch (code) {
      case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, UNKNOWN, INTERNAL, ABORTED, OK ->
          Retry.RETRY_UNKNOWN_OUTCOME;
      case RESOURCE_EXHAUSTED -> Retry.RETRY_LATER;
      default -> Retry.RETRY_NEVER;
    };
  }

  private static ErrorSpec spec(ErrorReason reason) {
    return reason.getValueDescriptor().getOptions().getExtension(Options.error);
  }
}
