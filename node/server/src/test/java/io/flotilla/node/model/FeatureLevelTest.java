package io.flotilla.node.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import io.flotilla.proto.state.v1.AlterTopic;
import io.flotilla.proto.state.v1.LevelProto;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.OffsetCommand;
import io.flotilla.retry.ErrorClass;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Nothing is written that a node of an older version could not read. */
class FeatureLevelTest {

  /** Written by hand, so that a lost option is noticed. All other fields have level 3. */
  private static final Map<String, Integer> LEVELS =
      Map.ofEntries(
          Map.entry("MetadataCommand.alter_cluster_settings", 4),
          Map.entry("CreateTopic.follows_nodes", 4),
          Map.entry("AlterTopic.may_have_events", 4),
          Map.entry("OpenNamedProducer.all_partitions", 4),
          Map.entry("AlterAccess.moves_rules", 4),
          Map.entry("AlterAccess.moves_passwords", 4),
          Map.entry("AccessState.moved_rules", 4),
          Map.entry("AccessState.moved_quota", 4),
          Map.entry("StoredPassword.moved", 4),
          Map.entry("AlterRestore.settings", 4),
          Map.entry("CreateTopic.first_topic_id", 4));

  @Test
  void eachCommandIsRefusedOnlyBelowItsLevel() {
    for (FieldDescriptor field : MetadataCommand.getDescriptor().getOneofs().get(0).getFields()) {
      Object empty = MetadataCommand.getDefaultInstance().getField(field);
      checkAtEachLevel(name(field), MetadataCommand.newBuilder().setField(field, empty).build());
    }
    checkAtEachLevel(
        "AlterTopic.may_have_events",
        MetadataCommand.newBuilder()
            .setAlterTopic(AlterTopic.newBuilder().setMayHaveEvents(true))
            .build());
  }

  private static void checkAtEachLevel(String field, MetadataCommand command) {
    int needed = LEVELS.getOrDefault(field, 3);
    for (int level = 2; level <= FeatureLevel.newest(); level++) {
      int inForce = level;
      var outcome =
          assertThatCode(() -> FeatureLevel.require(command, inForce))
              .as("%s at level %d", field, level);
      if (level < needed) {
        outcome
            .isInstanceOf(FlotillaException.class)
            .hasMessageContaining(
                "needs feature level %d, and the cluster works at %d", needed, level);
      } else {
        outcome.doesNotThrowAnyException();
      }
    }
  }

  @Test
  void aNodeThatIsTooOldForItsClusterExits() {
    assertThatThrownBy(() -> FeatureLevel.requireKnown(FeatureLevel.newest() + 1))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("start this node with a newer version");
  }

  @Test
  void theFieldsOfMetadataCommandsKeepTheirLevels() {
    assertThat(levels(MetadataCommand.getDescriptor(), new HashSet<>())).isEqualTo(LEVELS);
    assertThat(Collections.max(LEVELS.values())).isEqualTo(FeatureLevel.newest());
  }

  @Test
  void aLeaderWhoseMetadataIsBehindMakesTheSenderRetry() {
    OffsetCommand.Builder claim = OffsetCommand.newBuilder();
    claim.getClaimBuilder().setFenceOnly(true);
    assertThatThrownBy(() -> FeatureLevel.requireSeen(claim.build(), 2))
        .isInstanceOfSatisfying(
            FlotillaException.class,
            why -> assertThat(ErrorClass.isTransient(why.reason())).isTrue());
    assertThatCode(() -> FeatureLevel.requireSeen(claim.build(), 3)).doesNotThrowAnyException();
  }

  @Test
  void aLongGroupNameWaitsUntilAllReplicasTakeIt() {
    var commit = OffsetCommand.newBuilder().setGroup("g".repeat(200));
    assertThat(FeatureLevel.needed(commit.build())).isEqualTo(3);
    assertThat(FeatureLevel.needed(commit.setGroup("g".repeat(201)).build())).isEqualTo(4);
    assertThatThrownBy(() -> FeatureLevel.requireGroup("g".repeat(201), 3))
        .hasMessageContaining("may have 200 bytes");
    assertThatCode(() -> FeatureLevel.requireGroup("g".repeat(201), 4)).doesNotThrowAnyException();
  }

  /** The fields that declare a level, at any depth. */
  private static Map<String, Integer> levels(Descriptor type, Set<Descriptor> seen) {
    Map<String, Integer> levels = new HashMap<>();
    if (seen.add(type)) {
      for (FieldDescriptor field : type.getFields()) {
        if (field.getOptions().hasExtension(LevelProto.sinceLevel)) {
          levels.put(name(field), field.getOptions().getExtension(LevelProto.sinceLevel));
        }
        if (field.getJavaType() == JavaType.MESSAGE) {
          levels.putAll(levels(field.getMessageType(), seen));
        }
      }
    }
    return levels;
  }

  private static String name(FieldDescriptor field) {
    return field.getContainingType().getName() + "." + field.getName();
  }
}
