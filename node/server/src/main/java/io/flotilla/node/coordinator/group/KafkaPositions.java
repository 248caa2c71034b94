package io.flotilla.node.coordinator.group;

import com.google.common.collect.Lists;
import io.flotilla.node.core.group.Discovery;
import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupState;
import io.flotilla.proto.state.v1.GroupTopic;
import io.flotilla.proto.state.v1.KafkaMember;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.state.v1.OwnedPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Keeps Kafka clients from skipping events. They begin at the end where they find no offset, and
 * keep their position when other events get its offsets. Stateless.
 */
final class KafkaPositions {
  /** Clients look for new topics every 5 minutes, and a dead member stays for a while. */
  private static final long UNNOTICED_MS_MAX = Duration.ofMinutes(10).toMillis();

  /** Members ask for their offsets sooner. A dead one's partitions move later, in all clients. */
  private static final long BEGINNING_MS_MAX = Duration.ofSeconds(9).toMillis();

  private KafkaPositions() {}

  /** Marks the topics of a command that have appeared since the group subscribed. */
  static void markNew(
      ConsumerGroupCommand.Builder command, GroupImage group, MetadataImage metadata, long nowMs) {
    List<GroupTopic.Builder> topics =
        switch (command.getCommandCase()) {
          case JOIN -> command.getJoinBuilder().getKnownTopicsBuilderList();
          case COMPLETE_ROUND -> command.getCompleteRoundBuilder().getKnownTopicsBuilderList();
          case NOTE_TOPICS -> command.getNoteTopicsBuilder().getTopicsBuilderList();
          default -> List.of();
        };
    Set<Integer> known = new HashSet<>(group.state().getDismissedTopicIdsList());
    Discovery.topics(group.state()).forEach(topic -> known.add(topic.getTopicId()));
    for (GroupTopic.Builder topic : topics) {
      TopicInfo info = metadata.topic(topic.getTopicId());
      if (info != null && !known.contains(info.topicId())) {
        topic.setIsNew(
            Discovery.isRecreated(group.state(), info.topicId(), info.name())
                || info.createdUnixMs() > subscribedMs(command, group, info.name(), nowMs));
      }
    }
  }

  /**
   * Since when a regular expression may have waited for a topic. A classic member matches its own,
   * and sends only names. So any topic counts that the group's members could not have noticed yet.
   */
  private static long subscribedMs(
      ConsumerGroupCommand.Builder command, GroupImage group, String topic, long nowMs) {
    KafkaMember joining = command.getJoin().getKafka();
    if (!joining.getRegex().isEmpty() && !joining.getNamesList().contains(topic)) {
      return group.state().getCreatedUnixMs();
    }
    Stream<String> subscribers =
        command.getJoin().hasKafka()
            ? Stream.of(command.getJoin().getMemberId())
            : command.getCompleteRound().getMembersList().stream()
                .filter(row -> row.getTopicsList().contains(topic))
                .map(MemberState::getMemberId);
    long activeMs = group.members().isEmpty() ? group.state().getIdleSinceUnixMs() : nowMs;
    boolean hasRun =
        group.state().getKafka().getGeneration() > 0 || group.state().getLeftCount() > 0;
    long unnoticedMs =
        hasRun && (command.getJoin().hasKafka() || command.hasCompleteRound())
            ? Math.max(group.state().getCreatedUnixMs(), activeMs - UNNOTICED_MS_MAX)
            : Long.MAX_VALUE;
    return subscribers
        .map(id -> group.members().get(id))
        .filter(Objects::nonNull)
        .mapToLong(MemberState::getJoinedUnixMs)
        .reduce(unnoticedMs, Math::min);
  }

  /** What tells where the group begins in these partitions, if it has no offset. */
  static List<GroupTopic> starts(ConsumerGroupState group, List<Long> ids, MetadataImage metadata) {
    Set<Integer> asked = new HashSet<>(Lists.transform(ids, id -> PartitionId.of(id).topicId()));
    List<GroupTopic> starts = new ArrayList<>();
    for (GroupTopic topic : Discovery.topics(group).toList()) {
      if (asked.remove(topic.getTopicId())) {
        starts.add(topic.toBuilder().clearName().clearRacks().build());
      }
    }
    for (int id : asked) {
      TopicInfo topic = metadata.topic(id);
      if (topic != null
          && !group.getDismissedTopicIdsList().contains(id)
          && (Discovery.isNew(group, id, topic.name())
              || Discovery.isRecreated(group, id, topic.name()))) {
        starts.add(GroupTopic.newBuilder().setTopicId(id).build());
      }
    }
    return starts;
  }

  /** A group is just beginning in the topics to which its present members have since subscribed. */
  static long beginningMs(GroupImage group, long nowMs) {
    long joinedMs =
        group.members().values().stream()
            .mapToLong(MemberState::getJoinedUnixMs)
            .reduce(nowMs, Math::min);
    return Math.max(joinedMs, nowMs - BEGINNING_MS_MAX);
  }

  /**
   * Whether other events may have the offsets that a member has read: after a forced recovery, or
   * because a classic member's topic was created again.
   */
  static boolean isOutdated(
      MemberState member, ConsumerGroupState group, MetadataImage metadata, long nowMs) {
    boolean recovered =
        metadata.recoveryTimes().stream()
            .anyMatch(ms -> ms > member.getJoinedUnixMs() && ms <= nowMs);
    for (OwnedPartition owned : member.getOwnedList()) {
      TopicInfo topic = metadata.topic(owned.getTopicId());
      if (topic == null
          ? group.getKafka().getClassic() && hasSuccessor(group, owned.getTopicId(), metadata)
          : recovered && wasRecovered(topic, owned.getPartition(), metadata)) {
        return true;
      }
    }
    return false;
  }

  private static boolean hasSuccessor(
      ConsumerGroupState group, int topicId, MetadataImage metadata) {
    return group.getTopicsList().stream()
        .filter(topic -> topic.getTopicId() == topicId)
        .map(topic -> metadata.topic(topic.getName()))
        .anyMatch(present -> present != null && present.topicId() > topicId);
  }

  private static boolean wasRecovered(TopicInfo topic, int partition, MetadataImage metadata) {
    RaftGroupInfo raftGroup = metadata.group(topic, partition);
    return raftGroup != null && raftGroup.recoveries() > 0;
  }
}
