package io.flotilla.node.broker.request;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import io.flotilla.batch.BadBatchException;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Leader;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Failure;
import io.flotilla.proto.types.v1.LeaderHint;
import io.flotilla.retry.ErrorCatalogue;
import io.flotilla.retry.ErrorClass;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The only place that converts errors to gRPC statuses or {@code Failure} messages, and statuses
 * from other nodes back to errors, without loss. An unexpected exception is logged under a short id
 * and returned as INTERNAL with that id. The caller sees no other detail. While the process halts,
 * it is OUTCOME_UNKNOWN instead. Thread-safe.
 */
public final class StatusMapper {

  /** The domain of every ErrorInfo. */
  public static final String DOMAIN = "flotilla";

  private static final Logger LOG = LoggerFactory.getLogger(StatusMapper.class);

  /**
   * By default, clients accept 8 KiB of trailers. They contain the message twice, and one copy
   * takes three bytes for each non-ASCII byte.
   */
  private static final int MESSAGE_BYTES_MAX = 1_000;

  private static volatile boolean halting;

  private StatusMapper() {}

  /** Call it when the process is about to halt after a fatal error, such as a failed disk. */
  public static void processHalts() {
    halting = true;
  }

  /** Converts an error to the status that fails a unary call or an entire stream. */
  public static StatusRuntimeException toStatus(FlotillaException rejection) {
    return toStatus(rejection, ErrorCatalogue.spec(rejection.reason()).getCode());
  }

  /**
   * Likewise for a method. Workers retry by the code alone, so they get one for all that passes.
   */
  public static StatusRuntimeException toStatus(
      FlotillaException rejection, @Nullable String method) {
    boolean retried =
        ("Receive".equals(method) || "Settle".equals(method))
            && ErrorClass.isTransient(rejection.reason());
    return retried
        ? toStatus(rejection, io.grpc.Status.Code.UNAVAILABLE.value())
        : toStatus(rejection);
  }

  private static StatusRuntimeException toStatus(FlotillaException rejection, int code) {
    com.google.rpc.Status.Builder status =
        com.google.rpc.Status.newBuilder()
            .setCode(code)
            .setMessage(message(rejection))
            .addDetails(
                Any.pack(
                    ErrorInfo.newBuilder()
                        .setReason(ErrorCatalogue.nameOf(rejection.reason()))
                        .setDomain(DOMAIN)
                        .putAllMetadata(rejection.metadata())
                        .build()));
    Duration wait = rejection.retryAfter();
    if (wait != null) {
      status.addDetails(
          Any.pack(
              RetryInfo.newBuilder()
                  .setRetryDelay(
                      com.google.protobuf.Duration.newBuilder()
                          .setSeconds(wait.getSeconds())
                          .setNanos(wait.getNano()))
                  .build()));
    }
    Leader leader = rejection.leader();
    if (leader != null) {
      status.addDetails(Any.pack(hint(leader)));
    }
    return StatusProto.toStatusRuntimeException(status.build());
  }

  /** Converts an error to a message for use inside a stream. */
  public static Failure toFailure(FlotillaException rejection) {
    Failure.Builder failure =
        Failure.newBuilder()
            .setReason(rejection.reason())
            .setCode(ErrorCatalogue.spec(rejection.reason()).getCode())
            .setMessage(message(rejection))
            .putAllMetadata(rejection.metadata());
    Duration wait = rejection.retryAfter();
    if (wait != null) {
      failure.setRetryAfterMs(Math.max(1, wait.toMillis()));
    }
    Leader leader = rejection.leader();
    if (leader != null) {
      failure.setLeader(hint(leader));
    }
    return failure.build();
  }

  /** A failure that another node sent inside a stream. */
  public static FlotillaException fromFailure(Failure failure) {
    return new FlotillaException(
        failure.getReason() == ErrorReason.UNRECOGNIZED
            ? ErrorReason.ERROR_REASON_INTERNAL
            : failure.getReason(),
        failure.getMessage(),
        failure.getMetadataMap(),
        failure.hasLeader() ? leader(failure.getLeader()) : null,
        failure.getRetryAfterMs() > 0 ? Duration.ofMillis(failure.getRetryAfterMs()) : null);
  }

  /** Converts any exception to a client error. Internal errors are logged here, and only here. */
  public static FlotillaException rejection(Throwable thrown) {
    Throwable cause = FlotillaException.unwrap(thrown);
    return switch (cause) {
      case FlotillaException rejection -> rejection;
      case BadBatchException bad ->
          new FlotillaException(bad.reason(), Objects.toString(bad.getMessage()));
      case TimeoutException _ ->
          new FlotillaException(
              ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED,
              "the deadline passed before the answer was known; a write may have happened");
      case StatusRuntimeException _, StatusException _ -> fromPeer(cause);
      default -> unexpected(cause, halting);
    };
  }

  /** In a process that halts, the call has met the fatal error. Another node will serve it. */
  static FlotillaException unexpected(Throwable cause, boolean halts) {
    if (halts) {
      return new FlotillaException(
          ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN,
          "the node stops after a fatal error; a write may have happened");
    }
    String id = "%08x".formatted(ThreadLocalRandom.current().nextInt());
    LOG.error("call failed with an internal error fault={}", id, cause);
    return new FlotillaException(
        ErrorReason.ERROR_REASON_INTERNAL,
        "internal error; search the node's log for fault=" + id,
        Map.of("fault", id),
        null,
        null);
  }

  /**
   * Converts the status of a failed call to another node. Without Flotilla's error details, the
   * reason is NODE_UNREACHABLE only if the request cannot have been sent. Otherwise it is
   * OUTCOME_UNKNOWN.
   */
  public static FlotillaException fromPeer(Throwable thrown) {
    io.grpc.Status status = io.grpc.Status.fromThrowable(thrown);
    com.google.rpc.Status details = StatusProto.fromThrowable(thrown);
    FlotillaException rejection = details == null ? null : fromDetails(details);
    if (rejection != null) {
      return rejection;
    }
    String text = Objects.requireNonNullElse(status.getDescription(), status.getCode().name());
    ErrorReason reason =
        switch (status.getCode()) {
          case UNAVAILABLE ->
              neverConnected(status.getCause())
                  ? ErrorReason.ERROR_REASON_NODE_UNREACHABLE
                  : ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN;
          // grpc-java returns UNKNOWN for a call that was sent while its connection broke.
          case CANCELLED, UNKNOWN -> ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN;
          case DEADLINE_EXCEEDED -> ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED;
          default -> ErrorReason.ERROR_REASON_INTERNAL;
        };
    return new FlotillaException(
        reason, "a call to another node failed with " + status.getCode() + ": " + text);
  }

  /** Converts a leader's location to its wire format. */
  public static LeaderHint hint(Leader leader) {
    return LeaderHint.newBuilder()
        .setNodeId(leader.nodeId())
        .setHost(leader.host())
        .setPort(leader.port())
        .setTerm(leader.term())
        .build();
  }

  private static @Nullable FlotillaException fromDetails(com.google.rpc.Status details) {
    ErrorReason reason = null;
    Map<String, String> metadata = Map.of();
    Leader leader = null;
    Duration wait = null;
    try {
      for (Any detail : details.getDetailsList()) {
        if (detail.is(ErrorInfo.class)) {
          ErrorInfo info = detail.unpack(ErrorInfo.class);
          if (info.getDomain().equals(DOMAIN)) {
            reason = ErrorCatalogue.byName(info.getReason());
            metadata = info.getMetadataMap();
          }
        } else if (detail.is(RetryInfo.class)) {
          var delay = detail.unpack(RetryInfo.class).getRetryDelay();
          wait = Duration.ofSeconds(delay.getSeconds(), delay.getNanos());
        } else if (detail.is(LeaderHint.class)) {
          leader = leader(detail.unpack(LeaderHint.class));
        }
      }
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("another node sent error details that do not parse", e);
    }
    return reason == null
        ? null
        : new FlotillaException(reason, details.getMessage(), metadata, leader, wait);
  }

  private static Leader leader(LeaderHint hint) {
    return new Leader(hint.getNodeId(), hint.getHost(), hint.getPort(), hint.getTerm());
  }

  private static String message(FlotillaException rejection) {
    String message = Objects.requireNonNullElse(rejection.getMessage(), rejection.reason().name());
    byte[] bytes = message.getBytes(StandardCharsets.UTF_8);
    if (bytes.length <= MESSAGE_BYTES_MAX) {
      return message;
    }
    int end = MESSAGE_BYTES_MAX;
    while ((bytes[end] & 0xC0) == 0x80) {
      end--; // Do not cut inside a character.
    }
    return new String(bytes, 0, end, StandardCharsets.UTF_8) + "...";
  }

  private static boolean neverConnected(@Nullable Throwable cause) {
    for (Throwable at = cause; at != null; at = at.getCause()) {
      if (at instanceof ConnectException
          || at instanceof UnknownHostException
          || at instanceof NoRouteToHostException) {
        return true;
      }
    }
    return false;
  }
}
