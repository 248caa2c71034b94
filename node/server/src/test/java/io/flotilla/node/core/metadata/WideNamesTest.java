package io.flotilla.node.core.metadata;

import static io.flotilla.node.core.metadata.Metadata.newTopic;
import static io.flotilla.node.core.metadata.Metadata.register;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Nodes of version 0.1 reject these names when they apply a command, so all nodes must. */
class WideNamesTest {
  private static List<ErrorReason> outcomesAt(int level) {
    Metadata metadata = new Metadata();
    MetadataCommand.Builder node = register(1, "a");
    node.getRegisterNodeBuilder().setFeatureLevel(level);
    metadata.apply(node);
    return Stream.of("__debezium-heartbeat", "x".repeat(201), "x".repeat(249))
        .flatMap(name -> Stream.of(newTopic(name, 1, ""), allow(name), allow(name + "*")))
        .map(command -> metadata.apply(command).getError())
        .toList();
  }

  private static MetadataCommand.Builder allow(String topic) {
    MetadataCommand.Builder command = MetadataCommand.newBuilder();
    command
        .getAlterAccessBuilder()
        .setWho("*")
        .addAddRulesBuilder()
        .setOperation(Operation.OPERATION_READ)
        .setResource(Resource.RESOURCE_TOPIC)
        .setName(topic);
    return command;
  }

  @Test
  void topicsAndRulesTakeKafkasNamesOnlyFromLevelThree() {
    assertThat(outcomesAt(2)).containsOnly(ErrorReason.ERROR_REASON_FEATURE_LEVEL);
    assertThat(outcomesAt(3)).containsOnly(ErrorReason.ERROR_REASON_UNSPECIFIED);
  }
}
