package io.flotilla.client.internal.connection;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.Code;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.Leader;
import io.flotilla.client.ServerAttempt.Reached;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Failure;
import io.flotilla.proto.types.v1.LeaderHint;
import io.flotilla.retry.ErrorCatalogue;
import io.flotilla.retry.ErrorClass;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.UnresolvedAddressException;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Converts the cluster's errors to {@link CallError}. They arrive in two forms: a gRPC status with
 * details, or a {@link Failure} inside a stream. Pure.
 */
public final class CallErrors {

  /** The domain of Flotilla's own reasons in google.rpc.ErrorInfo. */
  static final String DOMAIN = "flotilla";

  private CallErrors() {}

  public static CallError read(Throwable thrown) {
    return read(Status.fromThrowable(thrown), Status.trailersFromThrowable(thrown));
  }

  static CallError read(Status status, @Nullable Metadata trailers) {
    CallError unencrypted = unencrypted(status);
    if (unencrypted != null) {
      return unencrypted;
    }
    ErrorReason reason = ErrorReason.ERROR_REASON_UNSPECIFIED;
    Map<String, String> metadata = Map.of();
    Leader leader = null;
    long retryAfterMs = 0;
    boolean ours = false;
    for (Any detail : details(status, trailers)) {
      try {
        if (detail.is(ErrorInfo.class)) {
          ErrorInfo info = detail.unpack(ErrorInfo.class);
          if (info.getDomain().equals(DOMAIN)) {
            ours = true;
            reason =
                Objects.requireNonNullElse(
                    ErrorCatalogue.byName(info.getReason()), ErrorReason.ERROR_REASON_UNSPECIFIED);
            metadata = info.getMetadataMap();
          }
        } else if (detail.is(RetryInfo.class)) {
          var delay = detail.unpack(RetryInfo.class).getRetryDelay();
          retryAfterMs = delay.getSeconds() * 1000 + delay.getNanos() / 1_000_000;
        } else if (detail.is(LeaderHint.class)) {
          leader = leader(detail.unpack(LeaderHint.class));
        }
      } catch (InvalidProtocolBufferException e) {
        throw new IllegalStateException(
            "unreadable " + detail.getTypeUrl() + " in the details of " + status, e);
      }
    }
    if (!ours && status.getCode() == Status.Code.UNAUTHENTICATED) {
      reason =
          status.getCause() instanceof Credentials.TokenUnavailableException
              ? ErrorReason.ERROR_REASON_TOKEN_UNAVAILABLE
              : ErrorReason.ERROR_REASON_UNAUTHENTICATED; // Rejected without our details.
    }
    return new CallError(
        reason,
        status.getCode(),
        text(status),
        metadata,
        leader,
        retryAfterMs,
        ours ? Reached.GRPC_ANSWERED : reached(status),
        status.getCause());
  }

  /** The class of an error that a call of this client has thrown. */
  public static ErrorClass classOf(FlotillaClientException thrown) {
    return ErrorClass.of(ErrorCatalogue.spec(thrown.reason(), Code.valueOf(thrown.code())));
  }

  /** The non-retryable error for a TLS client and a plaintext server; null for any other status. */
  private static @Nullable CallError unencrypted(Status status) {
    ErrorReason reason = ErrorReason.ERROR_REASON_SECURITY_OFF;
    return text(status).contains("not an SSL/TLS record")
        ? new CallError(
            reason,
            Status.fromCodeValue(ErrorCatalogue.spec(reason).getCode()).getCode(),
            "this server does not use TLS, and this client requires it"
                + Credentials.explanation(status),
            Map.of(),
            null,
            0,
            Reached.GRPC_ANSWERED,
            status.getCause())
        : null;
  }

  /** A retryable error for a call that ended without a response from a server. */
  public static CallError unavailable(String why) {
    return read(Status.UNAVAILABLE.withDescription(why), null);
  }

  public static CallError read(Failure failure) {
    Status.Code code = Status.fromCodeValue(failure.getCode()).getCode();
    return new CallError(
        failure.getReason(),
        code,
        failure.getMessage(),
        failure.getMetadataMap(),
        failure.hasLeader() ? leader(failure.getLeader()) : null,
        failure.getRetryAfterMs(),
        Reached.GRPC_ANSWERED,
        null);
  }

  public static @Nullable Leader leader(LeaderHint hint) {
    return hint.getNodeId() == 0 || hint.getHost().isEmpty()
        ? null
        : new Leader(hint.getNodeId(), hint.getHost(), hint.getPort(), hint.getTerm());
  }

  private static Iterable<Any> details(Status status, @Nullable Metadata trailers) {
    if (trailers == null) {
      return List.of();
    }
    com.google.rpc.Status full = StatusProto.fromStatusAndTrailers(status, trailers);
    return full == null ? List.of() : full.getDetailsList();
  }

  private static String text(Status status) {
    for (Throwable c = status.getCause(); c != null; c = c.getCause()) {
      if (c instanceof CertificateException) {
        return "the server's certificate is not trusted: "
            + c.getMessage()
            + Credentials.explanation(status);
      }
    }
    String description = status.getDescription();
    StringBuilder text =
        new StringBuilder(description == null ? status.getCode().name() : description);
    for (Throwable c = status.getCause(); c != null; c = c.getCause()) {
      if (c.getMessage() != null && text.indexOf(c.getMessage()) < 0) {
        text.append(": ").append(c.getMessage());
      }
    }
    return text.toString();
  }

  /** Whether the call's deadline had passed before it started, for example after a long pause. */
  static boolean neverStarted(Status status) {
    return status.getCode() == Status.Code.DEADLINE_EXCEEDED
        && String.valueOf(status.getDescription()).startsWith("ClientCall started after");
  }

  /** How far a call got, inferred from the transport's error if there are no Flotilla details. */
  private static Reached reached(Status status) {
    for (Throwable c = status.getCause(); c != null; c = c.getCause()) {
      if (c instanceof UnknownHostException || c instanceof UnresolvedAddressException) {
        return Reached.NOTHING;
      }
      // Transport errors only: connection refused, no route, connect timeout.
      if (c instanceof ConnectException || c instanceof NoRouteToHostException) {
        return Reached.NAME_RESOLVED;
      }
      // Nothing was sent to a server that is not trusted.
      if (c instanceof CertificateException) {
        return Reached.NAME_RESOLVED;
      }
      // The server speaks another protocol, such as HTTP/1.1.
      if (String.valueOf(c.getMessage()).contains("frame was not SETTINGS")) {
        return Reached.CONNECTED;
      }
    }
    String description = status.getDescription();
    String text = description == null ? "" : description.toLowerCase(Locale.ROOT);
    if (text.startsWith("unable to resolve host")) {
      return Reached.NOTHING;
    }
    if (neverStarted(status)) {
      return Reached.NAME_RESOLVED;
    }
    return switch (status.getCode()) {
      case UNAVAILABLE -> Reached.CONNECTED;
      // With remote_addr the call was sent, however long it had waited for the connection.
      case DEADLINE_EXCEEDED, CANCELLED ->
          (text.contains("connecting") || text.contains("buffered"))
                  && !text.contains("remote_addr")
              ? Reached.NAME_RESOLVED
              : Reached.CONNECTED;
      // grpc-java reports this for a call that was sent while its connection broke.
      case UNKNOWN ->
          status.getCause() instanceof ClosedChannelException
              ? Reached.CONNECTED
              : Reached.GRPC_ANSWERED;
      default -> Reached.GRPC_ANSWERED;
    };
  }
}
