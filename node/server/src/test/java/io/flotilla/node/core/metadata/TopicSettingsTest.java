package io.flotilla.node.core.metadata;

import static io.flotilla.node.core.metadata.Metadata.alter;
import static io.flotilla.node.core.metadata.Metadata.newTopic;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.core.StoreRows;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.MetadataOutcome;
import io.flotilla.proto.state.v1.StoredTopicSettings;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests how a topic's own settings are set, changed, reset and rejected. */
class TopicSettingsTest {

  private static final StoredTopicSettings NONE = StoredTopicSettings.getDefaultInstance();

  private final Metadata metadata = new Metadata();

  private static StoredTopicSettings settings(long ms, long bytes) {
    return StoredTopicSettings.newBuilder().setRetentionMs(ms).setRetentionBytes(bytes).build();
  }

  private StoredTopicSettings own() {
    return Objects.requireNonNull(metadata.image().topic("a")).settings();
  }

  private void refused(ErrorReason reason, String names, MetadataCommand.Builder command) {
    List<String> before = StoreRows.of(metadata.store);
    MetadataOutcome outcome = metadata.apply(command);
    assertThat(outcome.getError()).isEqualTo(reason);
    assertThat(outcome.getMessage()).contains(names);
    assertThat(StoreRows.of(metadata.store)).isEqualTo(before);
  }

  private static MetadataCommand.Builder kafka(Map<String, String> settings) {
    return alter("a", StoredTopicSettings.newBuilder().putAllKafkaSettings(settings).build());
  }

  @Test
  void kafkaSettingsChangeOneByOneAndAreBounded() {
    metadata.apply(newTopic("a", 1, ""));
    metadata.apply(kafka(Map.of("segment.ms", "1", "flush.ms", "2")));
    metadata.apply(kafka(Map.of("segment.ms", "", "x", "x".repeat(1_000))));
    metadata.apply(alter("a", settings(5_000, -1)));
    metadata.reopen();

    assertThat(own().getKafkaSettingsMap()).containsOnlyKeys("flush.ms", "x");
    for (String value : List.of("y".repeat(1_000), "\n")) {
      refused(
          ErrorReason.ERROR_REASON_INVALID_ARGUMENT, "kafka_settings", kafka(Map.of("y", value)));
    }
  }

  @Test
  void aTopicKeepsWhatItWasCreatedWithAndWhatItIsChangedTo() {
    MetadataCommand.Builder create = newTopic("a", 1, "");
    create.getCreateTopicsBuilder().getTopicsBuilder(0).setSettings(settings(5_000, -1));
    metadata.apply(create);
    assertThat(own()).isEqualTo(settings(5_000, -1));

    metadata.apply(alter("a", StoredTopicSettings.newBuilder().setRetentionBytes(1 << 20).build()));
    assertThat(own()).isEqualTo(settings(5_000, 1 << 20));

    metadata.apply(alter("a", NONE, "retention_ms"));
    assertThat(own())
        .isEqualTo(StoredTopicSettings.newBuilder().setRetentionBytes(1 << 20).build());
    metadata.reopen();
    assertThat(own())
        .isEqualTo(StoredTopicSettings.newBuilder().setRetentionBytes(1 << 20).build());
  }

  @Test
  void whatTheTopicDoesNotSetIsTheDefault() {
    metadata.apply(newTopic("a", 1, ""));
    metadata.apply(alter("a", StoredTopicSettings.newBuilder().setRetentionMs(-1).build()));
    TopicInfo topic = Objects.requireNonNull(metadata.image().topic("a"));
    assertThat(topic.settingsOver(settings(7_000, 9 << 20))).isEqualTo(settings(-1, 9 << 20));
  }

  @Test
  void changingNothingCreatesNoRevision() {
    metadata.apply(newTopic("a", 1, ""));
    metadata.apply(alter("a", settings(1_000, -1)));
    long revision = metadata.image().revision();
    assertThat(metadata.apply(alter("a", settings(1_000, -1))).getRevision()).isEqualTo(revision);
  }

  @Test
  void theTopicKeepsItsPartitionsAndItsRequestId() {
    metadata.apply(newTopic("a", 2, "r1"));
    metadata.apply(alter("a", settings(1_000, -1)));
    assertThat(metadata.apply(newTopic("a", 2, "r1")).getError())
        .isEqualTo(ErrorReason.ERROR_REASON_UNSPECIFIED);
    assertThat(Objects.requireNonNull(metadata.image().topic("a")).groups()).hasSize(2);
  }

  @Test
  void invalidSettingsAreRefusedWithTheFieldName() {
    metadata.apply(newTopic("a", 1, ""));
    ErrorReason invalid = ErrorReason.ERROR_REASON_INVALID_ARGUMENT;
    for (long ms : new long[] {-2, 0, 999, 3_155_760_000_001L, Long.MAX_VALUE, Long.MIN_VALUE}) {
      refused(invalid, "retention_ms is " + ms, alter("a", settings(ms, -1)));
    }
    for (long bytes : new long[] {-2, 0, (1 << 20) - 1, (1L << 50) + 1, Long.MAX_VALUE}) {
      refused(invalid, "retention_bytes is " + bytes, alter("a", settings(-1, bytes)));
    }
    refused(invalid, "nothing is to be changed", alter("a", NONE));
    refused(invalid, "\"retention\"", alter("a", NONE, "retention"));
    String[] many = Collections.nCopies(50, "retention_ms").toArray(String[]::new);
    refused(invalid, "50 names", alter("a", NONE, many));
    refused(invalid, "both", alter("a", settings(1_000, -1), "retention_ms"));
    MetadataCommand.Builder create = newTopic("b", 1, "");
    create.getCreateTopicsBuilder().getTopicsBuilder(0).setSettings(settings(1, -1));
    refused(invalid, "retention_ms", create);
    refused(
        ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND, "nowhere", alter("nowhere", settings(-1, -1)));
    MetadataCommand.Builder other = alter("a", settings(-1, -1));
    other.getAlterTopicBuilder().setTopicId(9);
    refused(ErrorReason.ERROR_REASON_WRONG_TOPIC_INCARNATION, "9", other);
  }
}
