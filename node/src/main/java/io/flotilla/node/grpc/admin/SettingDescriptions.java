package io.flotilla.node.grpc.admin;

import io.flotilla.proto.state.v1.StoredTopicSettings;
import io.flotilla.proto.v1.TopicSettings;

/**
 * Converts topic settings between the client protocol and the metadata. Both use the same protobuf
 * numbers for fields and enum values. Pure.
 */
final class SettingDescriptions {

  private SettingDescriptions() {}

  static TopicSettings of(StoredTopicSettings kept) {
    TopicSettings.Builder said = TopicSettings.newBuilder();
    if (kept.hasRetentionMs()) {
      said.setRetentionMs(kept.getRetentionMs());
    }
    if (kept.hasRetentionBytes()) {
      said.setRetentionBytes(kept.getRetentionBytes());
    }
    if (kept.hasCleanup()) {
      said.setCleanupValue(kept.getCleanupValue());
    }
    if (kept.hasCompactionLagMinMs()) {
      said.setCompactionLagMinMs(kept.getCompactionLagMinMs());
    }
    if (kept.hasCompactionLagMaxMs()) {
      said.setCompactionLagMaxMs(kept.getCompactionLagMaxMs());
    }
    if (kept.hasCompactionDirtyPercent()) {
      said.setCompactionDirtyPercent(kept.getCompactionDirtyPercent());
    }
    if (kept.hasTombstoneRetentionMs()) {
      said.setTombstoneRetentionMs(kept.getTombstoneRetentionMs());
    }
    return said.build();
  }

  static StoredTopicSettings kept(TopicSettings said) {
    var kept = StoredTopicSettings.newBuilder();
    if (said.hasRetentionMs()) {
      kept.setRetentionMs(said.getRetentionMs());
    }
    if (said.hasRetentionBytes()) {
      kept.setRetentionBytes(said.getRetentionBytes());
    }
    if (said.hasCleanup()) {
      kept.setCleanupValue(said.getCleanupValue());
    }
    if (said.hasCompactionLagMinMs()) {
      kept.setCompactionLagMinMs(said.getCompactionLagMinMs());
    }
    if (said.hasCompactionLagMaxMs()) {
      kept.setCompactionLagMaxMs(said.getCompactionLagMaxMs());
    }
    if (said.hasCompactionDirtyPercent()) {
      kept.setCompactionDirtyPercent(said.getCompactionDirtyPercent());
    }
    if (said.hasTombstoneRetentionMs()) {
      kept.setTombstoneRetentionMs(said.getTombstoneRetentionMs());
    }
    return kept.build();
  }
}
