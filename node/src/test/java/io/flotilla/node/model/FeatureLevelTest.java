package io.flotilla.node.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import io.flotilla.proto.state.v1.AlterTopic;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.LevelProto;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.RaftGroupCommand;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Nothing is written that a node of an older version could not read. */
class FeatureLevelTest {

  private static MetadataCommand alter(int replicas) {
    return MetadataCommand.newBuilder()
        .setAlterTopic(AlterTopic.newBuilder().setName("orders").setReplicationFactor(replicas))
        .build();
  }

  @Test
  void aFieldOfALaterLevelIsRefusedBelowIt() {
    assertThatThrownBy(() -> FeatureLevel.demand(alter(5), 1))
        .isInstanceOf(FlotillaException.class)
        .hasMessageContaining("needs feature level 2, and the cluster works at 1");
    assertThatCode(() -> FeatureLevel.demand(alter(0), 1)).doesNotThrowAnyException();
    assertThatCode(() -> FeatureLevel.demand(alter(5), 2)).doesNotThrowAnyException();
  }

  @Test
  void aNodeThatIsTooOldForItsClusterExits() {
    assertThatThrownBy(() -> FeatureLevel.demandKnown(FeatureLevel.newest() + 1))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("start this node with a newer version");
  }

  /**
   * Only the metadata leader checks the level. If you give a level to a field of another group's
   * commands, check it where the command is proposed: in GroupCommitter or Coordinator.
   */
  @Test
  void fieldsOfLaterLevelsExistOnlyWhereTheLevelIsChecked() {
    assertThat(highest(MetadataCommand.getDescriptor(), new HashSet<>()))
        .isEqualTo(FeatureLevel.newest());
    assertThat(highest(RaftGroupCommand.getDescriptor(), new HashSet<>())).isZero();
    assertThat(highest(ConsumerGroupCommand.getDescriptor(), new HashSet<>())).isZero();
  }

  private static int highest(Descriptor type, Set<Descriptor> seen) {
    int highest = 0;
    if (seen.add(type)) {
      for (FieldDescriptor field : type.getFields()) {
        highest = Math.max(highest, field.getOptions().getExtension(LevelProto.sinceLevel));
        if (field.getJavaType() == JavaType.MESSAGE) {
          highest = Math.max(highest, highest(field.getMessageType(), seen));
        }
      }
    }
    return highest;
  }
}
