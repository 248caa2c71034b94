package io.flotilla.node.broker.topic;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.partition.ReplicaState;
import io.flotilla.node.partition.ReplicaStatus;
import io.flotilla.proto.v1.Replica;
import io.flotilla.proto.v1.ReplicaRole;
import io.flotilla.proto.v1.Topic;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Builds the replica descriptions for clients, including each replica's lag behind its leader.
 * Pure.
 */
public final class Replicas {

  static final int MAX = 10_000;

  private record Key(String topic, int partition) {}

  private record At(Key key, int nodeId) {}

  private Replicas() {}

  /** The replicas of one node. Omits those whose topic is no longer in the image. */
  static List<Replica> here(
      MetadataImage image, int nodeId, List<ReplicaStatus> statuses, long nowMs) {
    List<Replica> replicas = new ArrayList<>();
    for (ReplicaStatus status : statuses) {
      TopicInfo topic = image.topic(status.partition().topicId());
      if (topic != null) {
        replicas.add(
            Replica.newBuilder()
                .setTopic(topic.name())
                .setPartition(status.partition().partition())
                .setNodeId(nodeId)
                .setRole(role(status.state()))
                .setTerm(status.term())
                .setLogStartOffset(status.logStartOffset())
                .setHighWatermark(status.highWatermark())
                .setAppliedIndex(status.appliedIndex())
                .setStoredBytes(status.storedBytes())
                .setEvictedBytes(status.evictedBytes())
                .setScheduledEvents(status.scheduledEvents())
                .setScheduledOverdueMs(status.overdueMs(image, nowMs))
                .build());
      }
    }
    return replicas;
  }

  /**
   * All expected replicas, sorted by topic, partition and node, at most {@link #MAX}. Each has the
   * state that its node reported, and its lag. A replica without a report has no role.
   */
  public static List<Replica> all(MetadataImage image, Collection<Replica> reported) {
    Map<At, Replica> byPlace = new HashMap<>();
    Map<Key, Replica> leaders = new HashMap<>();
    for (Replica replica : reported) {
      Key key = new Key(replica.getTopic(), replica.getPartition());
      byPlace.put(new At(key, replica.getNodeId()), replica);
      if (replica.getRole() == ReplicaRole.REPLICA_ROLE_LEADER) {
        leaders.merge(key, replica, (a, b) -> a.getTerm() >= b.getTerm() ? a : b);
      }
    }
    List<Replica> all = new ArrayList<>();
    for (TopicInfo topic : image.topics().values()) {
      for (int partition = 0; partition < topic.partitionCount(); partition++) {
        Key key = new Key(topic.name(), partition);
        for (int node : nodes(image, topic, partition)) {
          if (all.size() == MAX) {
            return all;
          }
          all.add(replica(new At(key, node), byPlace.get(new At(key, node)), leaders.get(key)));
        }
      }
    }
    return all;
  }

  /** How many partitions have fewer replicas than their topic asks for. */
  public static int awaitingMore(MetadataImage image) {
    int count = 0;
    for (TopicInfo topic : image.topics().values()) {
      for (int partition = 0; partition < topic.partitionCount(); partition++) {
        count += nodes(image, topic, partition).size() < topic.replicationFactor() ? 1 : 0;
      }
    }
    return count;
  }

  /** Adds sizes to the topics. A partition has the size of the replica that has applied most. */
  static List<Topic> withSizes(List<Topic> topics, List<Replica> reported) {
    Map<Key, Replica> newest = new HashMap<>();
    for (Replica replica : reported) {
      newest.merge(
          new Key(replica.getTopic(), replica.getPartition()),
          replica,
          (a, b) -> a.getAppliedIndex() >= b.getAppliedIndex() ? a : b);
    }
    return topics.stream().map(topic -> withSize(topic, newest)).toList();
  }

  private static Topic withSize(Topic topic, Map<Key, Replica> newest) {
    Topic.Builder sized = topic.toBuilder();
    long bytes = 0;
    int known = 0;
    for (int i = 0; i < topic.getPartitionCount(); i++) {
      Replica replica = newest.get(new Key(topic.getName(), i));
      if (replica != null) {
        known++;
        long whole = replica.getStoredBytes() + replica.getEvictedBytes();
        bytes += whole;
        sized.setScheduledEvents(sized.getScheduledEvents() + replica.getScheduledEvents());
        if (i < sized.getPartitionsCount()) {
          sized
              .getPartitionsBuilder(i)
              .setStoredBytes(whole)
              .setEvictedBytes(replica.getEvictedBytes());
        }
      }
    }
    return (known == topic.getPartitionCount() ? sized.setStoredBytes(bytes) : sized).build();
  }

  private static List<Integer> nodes(MetadataImage image, TopicInfo topic, int partition) {
    RaftGroupInfo group = image.group(topic, partition);
    return group == null ? List.of() : group.nodeIds().stream().sorted().toList();
  }

  private static Replica replica(At at, @Nullable Replica reported, @Nullable Replica leader) {
    if (reported == null) {
      return Replica.newBuilder()
          .setTopic(at.key().topic())
          .setPartition(at.key().partition())
          .setNodeId(at.nodeId())
          .build();
    }
    long end = leader == null ? reported.getHighWatermark() : leader.getHighWatermark();
    return reported.toBuilder()
        .setLagEvents(Math.max(0, end - reported.getHighWatermark()))
        .build();
  }

  private static ReplicaRole role(ReplicaState state) {
    return switch (state) {
      case LEADER -> ReplicaRole.REPLICA_ROLE_LEADER;
      case FOLLOWER -> ReplicaRole.REPLICA_ROLE_FOLLOWER;
      case CANDIDATE -> ReplicaRole.REPLICA_ROLE_CANDIDATE;
      case JOINING -> ReplicaRole.REPLICA_ROLE_JOINING;
      case DAMAGED -> ReplicaRole.REPLICA_ROLE_DAMAGED;
      case CLOSED -> ReplicaRole.REPLICA_ROLE_UNSPECIFIED;
    };
  }
}
