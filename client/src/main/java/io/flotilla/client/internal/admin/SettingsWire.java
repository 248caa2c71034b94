package io.flotilla.client.internal.admin;

import io.flotilla.client.Cleanup;
import io.flotilla.client.TopicSettings;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Converts a topic's settings between the public record and the protocol. Pure. */
final class SettingsWire {

  private SettingsWire() {}

  static TopicSettings read(io.flotilla.proto.v1.TopicSettings wire) {
    return new TopicSettings(
        wire.hasRetentionMs() ? Duration.ofMillis(wire.getRetentionMs()) : null,
        wire.hasRetentionBytes() ? (Long) wire.getRetentionBytes() : null,
        wire.hasCleanup() ? cleanup(wire.getCleanup()) : null,
        wire.hasCompactionLagMinMs() ? Duration.ofMillis(wire.getCompactionLagMinMs()) : null,
        wire.hasCompactionLagMaxMs() ? Duration.ofMillis(wire.getCompactionLagMaxMs()) : null,
        wire.hasCompactionDirtyPercent() ? (Integer) wire.getCompactionDirtyPercent() : null,
        wire.hasTombstoneRetentionMs() ? Duration.ofMillis(wire.getTombstoneRetentionMs()) : null);
  }

  /** Null for a value that this client does not know. */
  private static @Nullable Cleanup cleanup(io.flotilla.proto.v1.Cleanup wire) {
    return switch (wire) {
      case CLEANUP_DELETE -> Cleanup.DELETE;
      case CLEANUP_COMPACT -> Cleanup.COMPACT;
      case CLEANUP_BOTH -> Cleanup.BOTH;
      case CLEANUP_UNSPECIFIED, UNRECOGNIZED -> null;
    };
  }

  static io.flotilla.proto.v1.TopicSettings write(TopicSettings settings) {
    var wire = io.flotilla.proto.v1.TopicSettings.newBuilder();
    if (settings.retentionTime() != null) {
      wire.setRetentionMs(ms(settings.retentionTime()));
    }
    if (settings.retentionBytes() != null) {
      wire.setRetentionBytes(settings.retentionBytes());
    }
    if (settings.cleanup() != null) {
      wire.setCleanup(
          switch (settings.cleanup()) {
            case DELETE -> io.flotilla.proto.v1.Cleanup.CLEANUP_DELETE;
            case COMPACT -> io.flotilla.proto.v1.Cleanup.CLEANUP_COMPACT;
            case BOTH -> io.flotilla.proto.v1.Cleanup.CLEANUP_BOTH;
          });
    }
    if (settings.compactionLagMin() != null) {
      wire.setCompactionLagMinMs(ms(settings.compactionLagMin()));
    }
    if (settings.compactionLagMax() != null) {
      wire.setCompactionLagMaxMs(ms(settings.compactionLagMax()));
    }
    if (settings.compactionDirtyPercent() != null) {
      wire.setCompactionDirtyPercent(settings.compactionDirtyPercent());
    }
    if (settings.tombstoneRetention() != null) {
      wire.setTombstoneRetentionMs(ms(settings.tombstoneRetention()));
    }
    return wire.build();
  }

  /** Converts to milliseconds, saturating on overflow. The cluster rejects values out of range. */
  private static long ms(Duration duration) {
    try {
      return duration.toMillis();
    } catch (ArithmeticException e) {
      return duration.isNegative() ? Long.MIN_VALUE : Long.MAX_VALUE;
    }
  }

  /** The setting's field name in the protocol. */
  static String field(TopicSettings.Name name) {
    return switch (name) {
      case RETENTION_TIME -> "retention_ms";
      case RETENTION_BYTES -> "retention_bytes";
      case CLEANUP -> "cleanup";
      case COMPACTION_LAG_MIN -> "compaction_lag_min_ms";
      case COMPACTION_LAG_MAX -> "compaction_lag_max_ms";
      case COMPACTION_DIRTY_PERCENT -> "compaction_dirty_percent";
      case TOMBSTONE_RETENTION -> "tombstone_retention_ms";
    };
  }
}
