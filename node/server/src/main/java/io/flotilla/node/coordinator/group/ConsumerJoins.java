package io.flotilla.node.coordinator.group;

import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.core.group.GroupLimits;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.internal.v1.KafkaCallRequest;
import io.flotilla.proto.internal.v1.KafkaConsumerHeartbeat;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupOutcome;
import io.flotilla.proto.state.v1.GroupTopic;
import io.flotilla.proto.state.v1.JoinMember;
import io.flotilla.proto.state.v1.KafkaMember;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.types.v1.ErrorReason;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the subscriptions and settings of a {@link ConsumerProtocolGroup}'s members. A regular
 * expression may come to match more than the group can take. A refusal would end the consumers, so
 * those topics are left out. Confined to flotilla-coordinator.
 */
final class ConsumerJoins {
  private static final Logger LOG = LoggerFactory.getLogger(ConsumerJoins.class);
  private static final Duration WARN_EVERY = Duration.ofMinutes(1);

  private final String name;
  private final GroupShard shard;
  private long nextWarningMs = Long.MIN_VALUE;

  ConsumerJoins(String name, GroupShard shard) {
    this.name = name;
    this.shard = shard;
  }

  CompletableFuture<?> join(KafkaCallRequest request) {
    MemberState blank =
        MemberState.newBuilder()
            .setMemberId(request.getMemberId())
            .setInstanceId(request.getInstanceId())
            .setOwner(request.getOwner())
            .build();
    return propose(changed(blank, request));
  }

  /** Stores what a member's heartbeat changes, if anything. */
  CompletableFuture<?> update(MemberState row, KafkaCallRequest request) {
    JoinMember.Builder wanted = changed(row, request);
    if (wanted.build().equals(unchanged(row).build())) {
      return CompletableFuture.completedFuture(null);
    }
    if (!wanted.getKafka().equals(row.getKafka())) {
      return propose(wanted); // The client asks for something else, so it must learn of a refusal.
    }
    // Another member may use up the capacity first, or the coordinator's memory may be full.
    return propose(wanted)
        .exceptionally(
            fault -> {
              FlotillaException why = GroupShard.rejection(fault);
              if (why.reason() != ErrorReason.ERROR_REASON_GROUP_LIMIT) {
                throw why;
              }
              warn(String.valueOf(why.getMessage()));
              return ConsumerGroupOutcome.getDefaultInstance();
            });
  }

  CompletableFuture<?> joinClassic(MemberState row, Set<PartitionId> owned) {
    JoinMember.Builder join = unchanged(row).setSessionTimeoutMs(row.getSessionTimeoutMs());
    owned.forEach(id -> join.addOwned(id.toLong()));
    return propose(join);
  }

  CompletableFuture<?> pause(MemberState row) {
    JoinMember.Builder paused = unchanged(row);
    paused.getKafkaBuilder().setPaused(true);
    return propose(paused);
  }

  private static JoinMember.Builder unchanged(MemberState row) {
    return JoinMember.newBuilder()
        .setMemberId(row.getMemberId())
        .setSessionToken("none") // No gRPC client can resume this member.
        .setInstanceId(row.getInstanceId())
        .setOwner(row.getOwner())
        .setSessionTimeoutMs(ConsumerProtocolGroup.SESSION_TIMEOUT_MS)
        .setClientId(row.getClientId())
        .setHost(row.getHost())
        .setRack(row.getRack())
        .setAssignor(row.getAssignor())
        .addAllTopics(row.getTopicsList())
        .addAllDeniedTopics(row.getDeniedTopicsList())
        .setKafka(row.getKafka());
  }

  private JoinMember.Builder changed(MemberState row, KafkaCallRequest request) {
    KafkaConsumerHeartbeat beat = request.getConsumerHeartbeat();
    JoinMember.Builder join =
        unchanged(row).setClientId(beat.getClientId()).setHost(beat.getHost());
    Set<String> leftOut = leftOut(row, request);
    join.clearTopics().addAllTopics(without(beat.getTopicsList(), leftOut));
    join.clearDeniedTopics().addAllDeniedTopics(without(beat.getDeniedTopicsList(), leftOut));
    join.setRack(beat.hasRack() ? beat.getRack() : row.getRack());
    join.setAssignor(beat.hasAssignor() ? beat.getAssignor() : row.getAssignor());
    KafkaMember.Builder kafka = join.getKafkaBuilder();
    kafka.clearNames().addAllNames(beat.getNamesList()).setRegex(beat.getRegex());
    if (beat.hasRebalanceTimeoutMs()) {
      kafka.setRebalanceTimeoutMs(beat.getRebalanceTimeoutMs());
    }
    return join;
  }

  private CompletableFuture<ConsumerGroupOutcome> propose(JoinMember.Builder join) {
    join.addAllKnownTopics(Subscriptions.named(shard.metadata(), join.getTopicsList().stream()));
    return shard.propose(name, join.getOwner(), ConsumerGroupCommand.newBuilder().setJoin(join));
  }

  private static List<String> without(List<String> topics, Set<String> leftOut) {
    return topics.stream().filter(topic -> !leftOut.contains(topic)).toList();
  }

  /** The matches that are new to the group, and for which it has no capacity. */
  private Set<String> leftOut(MemberState row, KafkaCallRequest request) {
    KafkaConsumerHeartbeat beat = request.getConsumerHeartbeat();
    GroupImage group = shard.image(name);
    if (group == null
        || beat.getRegex().isEmpty()
        || beat.getTopicsList().equals(row.getTopicsList())) {
      return Set.of();
    }
    Set<String> read = names(group.state().getTopicsList());
    Set<String> known = names(group.state().getLeftList());
    known.addAll(read);
    if (!beat.getRegex().equals(row.getKafka().getRegex())
        && beat.getTopicsList().stream().noneMatch(known::contains)) {
      return Set.of(); // A new subscription is taken or refused as a whole.
    }
    known.addAll(beat.getNamesList());
    known.addAll(row.getTopicsList());
    beat.getTopicsList().stream().filter(known::contains).forEach(read::add);

    MetadataImage image = shard.metadata();
    long partitions = read.stream().mapToLong(topic -> partitions(image, topic)).sum();
    Set<String> leftOut = new HashSet<>();
    for (String topic : without(beat.getTopicsList(), known)) {
      int more = partitions(image, topic);
      if (read.size() < GroupLimits.TOPICS_MAX && partitions + more <= GroupLimits.PARTITIONS_MAX) {
        read.add(topic);
        partitions += more;
      } else {
        leftOut.add(topic);
      }
    }
    if (!leftOut.isEmpty()) {
      warn(
          "%d of them do not fit, such as %s; a group reads at most %d topics and %d partitions"
              .formatted(
                  leftOut.size(),
                  leftOut.iterator().next(),
                  GroupLimits.TOPICS_MAX,
                  GroupLimits.PARTITIONS_MAX));
    }
    return leftOut;
  }

  private static Set<String> names(List<GroupTopic> topics) {
    return topics.stream().map(GroupTopic::getName).collect(Collectors.toCollection(HashSet::new));
  }

  private static int partitions(MetadataImage image, String name) {
    TopicInfo topic = image.topic(name);
    return topic == null ? 0 : topic.partitionCount();
  }

  private void warn(String why) {
    if (shard.nowMs() >= nextWarningMs) {
      nextWarningMs = shard.nowMs() + WARN_EVERY.toMillis();
      LOG.warn("subscribed topics are left out consumerGroup={}: {}", name, why);
    }
  }
}
