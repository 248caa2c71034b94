package io.flotilla.client.internal.admin;

import io.flotilla.client.Cleanup;
import io.flotilla.client.NewTopic;
import io.flotilla.client.PartitionTrim;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicResult;
import io.flotilla.client.TopicSettings;
import io.flotilla.client.internal.connection.CallErrors;
import io.flotilla.proto.v1.CreateTopicRequest;
import io.flotilla.proto.v1.CreateTopicsResponse;
import io.flotilla.proto.v1.DeleteTopicsResponse;
import io.flotilla.proto.v1.TopicCreation;
import io.flotilla.proto.v1.TopicDeletion;
import io.flotilla.proto.v1.TrimPartitionResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Converts new topics, their results and their settings between the public records and the
 * protocol. Stateless.
 */
final class TopicWire {

  private TopicWire() {}

  /**
   * Adds a request id, which makes retries safe. A validate-only request gets none, so that it is
   * not mistaken for a retry.
   */
  static CreateTopicRequest request(NewTopic topic) {
    boolean own = !topic.requestId().isEmpty() || topic.validateOnly();
    String id = own ? topic.requestId() : UUID.randomUUID().toString();
    return CreateTopicRequest.newBuilder()
        .setTopic(topic.name())
        .setPartitions(topic.partitions())
        .setReplicationFactor(topic.replicationFactor())
        .setValidateOnly(topic.validateOnly())
        .setRequestId(id)
        .setSettings(settings(topic.settings()))
        .setOwnRaftGroups(topic.ownRaftGroups())
        .build();
  }

  static List<TopicResult> created(List<NewTopic> wanted, CreateTopicsResponse response) {
    List<TopicResult> results = new ArrayList<>();
    for (int i = 0; i < wanted.size(); i++) {
      TopicCreation one = response.getTopics(i);
      String name = wanted.get(i).name();
      if (one.hasFailure()) {
        results.add(
            new TopicResult(name, 0, null, CallErrors.read(one.getFailure()).toException()));
      } else {
        TopicDescription topic = Wire.topic(one.getCreated().getTopic());
        results.add(new TopicResult(name, topic.topicId(), topic, null));
      }
    }
    return results;
  }

  static List<TopicResult> deleted(List<String> names, DeleteTopicsResponse response) {
    List<TopicResult> results = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      TopicDeletion one = response.getTopics(i);
      results.add(
          one.hasFailure()
              ? new TopicResult(
                  names.get(i), 0, null, CallErrors.read(one.getFailure()).toException())
              : new TopicResult(
                  names.get(i),
                  one.getDeleted().getTopicId(),
                  null,
                  null,
                  BackupWire.time(one.getDeleted().getRestorableUntilUnixMs())));
    }
    return results;
  }

  static PartitionTrim trim(TrimPartitionResponse trimmed) {
    return new PartitionTrim(
        trimmed.getLogStartOffset(),
        BackupWire.time(trimmed.getRestorableAtUnixMs()),
        BackupWire.time(trimmed.getRestorableUntilUnixMs()));
  }

  static TopicSettings settings(io.flotilla.proto.v1.TopicSettings wire) {
    return new TopicSettings(
        wire.hasRetentionMs() ? Duration.ofMillis(wire.getRetentionMs()) : null,
        wire.hasRetentionBytes() ? (Long) wire.getRetentionBytes() : null,
        wire.hasCleanup() ? cleanup(wire.getCleanup()) : null,
        wire.hasCompactionLagMinMs() ? Duration.ofMillis(wire.getCompactionLagMinMs()) : null,
        wire.hasCompactionLagMaxMs() ? Duration.ofMillis(wire.getCompactionLagMaxMs()) : null,
        wire.hasCompactionDirtyPercent() ? (Integer) wire.getCompactionDirtyPercent() : null,
        wire.hasTombstoneRetentionMs() ? Duration.ofMillis(wire.getTombstoneRetentionMs()) : null,
        wire.hasCompress() ? (Boolean) wire.getCompress() : null,
        wire.hasMessageBytesMax() ? (Integer) wire.getMessageBytesMax() : null,
        wire.hasBackup() ? (Boolean) wire.getBackup() : null,
        wire.hasRetentionPaused() ? (Boolean) wire.getRetentionPaused() : null,
        wire.hasLocalMs() ? Duration.ofMillis(wire.getLocalMs()) : null,
        wire.hasLocalBytes() ? (Long) wire.getLocalBytes() : null,
        wire.hasSchedulePaused() ? (Boolean) wire.getSchedulePaused() : null,
        wire.getKafkaSettingsMap());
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

  static io.flotilla.proto.v1.TopicSettings settings(TopicSettings settings) {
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
    if (settings.compress() != null) {
      wire.setCompress(settings.compress());
    }
    if (settings.messageBytesMax() != null) {
      wire.setMessageBytesMax(settings.messageBytesMax());
    }
    if (settings.backup() != null) {
      wire.setBackup(settings.backup());
    }
    if (settings.retentionPaused() != null) {
      wire.setRetentionPaused(settings.retentionPaused());
    }
    if (settings.localTime() != null) {
      wire.setLocalMs(ms(settings.localTime()));
    }
    if (settings.localBytes() != null) {
      wire.setLocalBytes(settings.localBytes());
    }
    if (settings.schedulePaused() != null) {
      wire.setSchedulePaused(settings.schedulePaused());
    }
    return wire.putAllKafkaSettings(settings.kafka()).build();
  }

  /** Converts to milliseconds, saturating on overflow. The cluster rejects values out of range. */
  private static long ms(Duration duration) {
    return TimeUnit.MILLISECONDS.convert(duration);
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
      case COMPRESS -> "compress";
      case MESSAGE_BYTES_MAX -> "message_bytes_max";
      case BACKUP -> "backup";
      case RETENTION_PAUSED -> "retention_paused";
      case LOCAL_TIME -> "local_ms";
      case LOCAL_BYTES -> "local_bytes";
      case SCHEDULE_PAUSED -> "schedule_paused";
    };
  }
}
