package io.flotilla.node.model;

import io.flotilla.proto.types.v1.ErrorReason;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Errors that only Kafka clients know. Each has the name of Kafka's error. It travels in the
 * metadata of a {@link FlotillaException}, also between nodes.
 */
public enum KafkaRefusal {
  COORDINATOR_LOAD_IN_PROGRESS,
  FENCED_INSTANCE_ID,
  FENCED_MEMBER_EPOCH,
  ILLEGAL_GENERATION,
  INCONSISTENT_GROUP_PROTOCOL,
  INVALID_GROUP_ID,
  INVALID_PRODUCER_ID_MAPPING,
  INVALID_RECORD_STATE,
  INVALID_REGULAR_EXPRESSION,
  INVALID_SESSION_TIMEOUT,
  INVALID_SHARE_SESSION_EPOCH,
  INVALID_TIMESTAMP,
  INVALID_TRANSACTION_TIMEOUT,
  LEADER_NOT_AVAILABLE,
  MESSAGE_TOO_LARGE,
  NOT_COORDINATOR,
  /** The member is not the caller's to remove, unless the caller may delete the group. */
  GROUP_AUTHORIZATION_FAILED,
  OFFSET_METADATA_TOO_LARGE,
  OPERATION_NOT_ATTEMPTED,
  REBALANCE_IN_PROGRESS,
  SHARE_SESSION_LIMIT_REACHED,
  SHARE_SESSION_NOT_FOUND,
  STALE_MEMBER_EPOCH,
  UNKNOWN_MEMBER_ID,
  UNRELEASED_INSTANCE_ID,
  UNSUPPORTED_ASSIGNOR;

  private static final String KEY = "kafka_error";

  public FlotillaException because(String message) {
    return new FlotillaException(
        ErrorReason.ERROR_REASON_MEMBER_FENCED, message, Map.of(KEY, name()), null, null);
  }

  /** The name of Kafka's error; null if the error is not one of these. */
  public static @Nullable String nameIn(FlotillaException why) {
    return why.metadata().get(KEY);
  }

  public boolean isIn(FlotillaException why) {
    return name().equals(nameIn(why));
  }
}
