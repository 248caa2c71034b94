package io.flotilla.node.coordinator.group;

import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.internal.v1.SessionAssignment;
import io.flotilla.proto.internal.v1.SessionPartition;
import io.flotilla.proto.state.v1.ConsumerGroupState;
import io.flotilla.proto.state.v1.GroupTopic;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.state.v1.OwnedPartition;
import io.flotilla.proto.state.v1.PartitionRef;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Builds the assignment messages for members. Stateless. */
final class Assignments {

  private Assignments() {}

  static SessionAssignment of(GroupImage image, MemberState member) {
    if (image.state().hasWork()) {
      return ofWorker(image.state());
    }
    Map<Integer, GroupTopic> topics = new HashMap<>();
    image.state().getTopicsList().forEach(topic -> topics.put(topic.getTopicId(), topic));
    Set<PartitionId> targets = new HashSet<>();
    for (PartitionRef target : member.getTargetList()) {
      targets.add(new PartitionId(target.getTopicId(), target.getPartition()));
    }
    SessionAssignment.Builder assignment =
        SessionAssignment.newBuilder().setGeneration(image.state().getGeneration());
    for (OwnedPartition owned : member.getOwnedList()) {
      PartitionId id = new PartitionId(owned.getTopicId(), owned.getPartition());
      GroupTopic topic = topics.getOrDefault(id.topicId(), GroupTopic.getDefaultInstance());
      assignment.addPartitions(
          SessionPartition.newBuilder()
              .setPartitionId(id.toLong())
              .setTopic(topic.getName())
              .setGeneration(owned.getGeneration())
              .setDiscovered(id.partition() >= topic.getFirstDiscovered())
              .setSinceUnixMs(topic.getSinceUnixMs())
              .setRevoking(!targets.contains(id)));
    }
    return assignment.build();
  }

  /** All topics of the group. The worker's node matches them against its subscriptions. */
  private static SessionAssignment ofWorker(ConsumerGroupState group) {
    SessionAssignment.Builder assignment =
        SessionAssignment.newBuilder().setGeneration(group.getGeneration());
    for (GroupTopic topic : group.getTopicsList()) {
      assignment.addPartitions(
          SessionPartition.newBuilder()
              .setPartitionId(new PartitionId(topic.getTopicId(), 0).toLong())
              .setTopic(topic.getName())
              .setGeneration(group.getGeneration())
              .setSinceUnixMs(topic.getSinceUnixMs())
              .setPartitionCount(topic.getPartitions())
              .setFirstDiscovered(topic.getFirstDiscovered()));
    }
    return assignment.build();
  }
}
