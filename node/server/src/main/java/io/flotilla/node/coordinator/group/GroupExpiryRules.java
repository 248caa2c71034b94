package io.flotilla.node.coordinator.group;

import io.flotilla.node.core.group.Discovery;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupState;
import io.flotilla.proto.state.v1.DeleteGroup;
import io.flotilla.proto.state.v1.ForgetTopics;
import io.flotilla.proto.state.v1.GroupTopic;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The expiry rules of a consumer group. The whole group expires when it has had no members for a
 * long time. A topic or pattern is dropped from the group when no member has subscribed to it for
 * that long. A subscribed topic is never dropped. Stateless.
 */
final class GroupExpiryRules {

  private GroupExpiryRules() {}

  /**
   * The command that removes the expired state; null if nothing has expired.
   *
   * @param beforeMs state that was used since this time is kept, in milliseconds since 1970
   */
  static @Nullable ConsumerGroupCommand command(ConsumerGroupState group, long beforeMs) {
    if (group.hasWork()) {
      return null; // Parked events would be forgotten, and all that was acked would repeat.
    }
    ConsumerGroupCommand.Builder command =
        ConsumerGroupCommand.newBuilder().setGroup(group.getName());
    long idleSince = group.getIdleSinceUnixMs();
    if (idleSince != 0 && idleSince < beforeMs) {
      return command
          .setDelete(DeleteGroup.newBuilder().setIfIdleSinceBeforeUnixMs(beforeMs))
          .build();
    }
    List<Integer> left =
        group.getLeftList().stream()
            .filter(topic -> topic.getLeftUnixMs() < beforeMs)
            .map(GroupTopic::getTopicId)
            .toList();
    return left.isEmpty() && !Discovery.hasExpired(group, beforeMs)
        ? null
        : command
            .setForgetTopics(
                ForgetTopics.newBuilder().addAllTopicIds(left).setIfLeftBeforeUnixMs(beforeMs))
            .build();
  }
}
