package io.flotilla.client.internal.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.flotilla.proto.v1.Cleanup;
import io.flotilla.proto.v1.TopicSettings;
import org.junit.jupiter.api.Test;

/** The client's list of topic settings matches the protocol's. */
class TopicWireTest {

  @Test
  void everySettingOfTheProtocolSurvivesBothConversions() {
    for (FieldDescriptor field : TopicSettings.getDescriptor().getFields()) {
      TopicSettings.Builder one = TopicSettings.newBuilder();
      switch (field.getJavaType()) {
        case ENUM -> one.setCleanup(Cleanup.CLEANUP_BOTH);
        case MESSAGE -> one.putKafkaSettings("segment.ms", "1");
        case LONG -> one.setField(field, 7L);
        default -> one.setField(field, field.getDefaultValue());
      }
      assertThat(TopicWire.settings(TopicWire.settings(one.build()))).isEqualTo(one.build());
    }
  }

  @Test
  void aCleanupPolicyOfALaterVersionCountsAsNotSet() {
    assertThat(TopicWire.settings(TopicSettings.newBuilder().setCleanupValue(99).build()).cleanup())
        .isNull();
  }
}
