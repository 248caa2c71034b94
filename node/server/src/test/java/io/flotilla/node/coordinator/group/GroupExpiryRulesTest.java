package io.flotilla.node.coordinator.group;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupState;
import io.flotilla.proto.state.v1.GroupTopic;
import org.junit.jupiter.api.Test;

/** Tests what expires when a consumer group is partly or completely unused for a long time. */
class GroupExpiryRulesTest {

  private static final long NOW = 100;

  private static ConsumerGroupState.Builder group() {
    return ConsumerGroupState.newBuilder()
        .setName("g")
        .addTopics(GroupTopic.newBuilder().setTopicId(1))
        .addLeft(GroupTopic.newBuilder().setTopicId(2).setLeftUnixMs(NOW - 1))
        .addLeft(GroupTopic.newBuilder().setTopicId(3).setLeftUnixMs(NOW));
  }

  @Test
  void aGroupWithMembersForgetsOnlyLongUnreadTopics() {
    ConsumerGroupCommand command = requireNonNull(GroupExpiryRules.command(group().build(), NOW));
    assertThat(command.getForgetTopics().getTopicIdsList()).containsExactly(2);
    assertThat(GroupExpiryRules.command(group().build(), NOW - 1)).isNull();
  }

  @Test
  void aGroupWithoutMembersForLongExpiresCompletely() {
    ConsumerGroupCommand command =
        requireNonNull(GroupExpiryRules.command(group().setIdleSinceUnixMs(NOW - 1).build(), NOW));
    assertThat(command.hasDelete()).isTrue();
  }
}
