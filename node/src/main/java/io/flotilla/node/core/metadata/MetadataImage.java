package io.flotilla.node.core.metadata;

import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.JoinTokenState;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * All that every node knows of the cluster, at one revision. Immutable, for any thread: each map
 * belongs to its image and is never written again; what did not change is shared with the image
 * before.
 *
 * @param nextTopicId the next topic's number: a lower one that is not in topics has been deleted
 * @param nextGroup the next group's number: a lower one that is not in groups has been removed
 * @param removed nodes that were removed, as nodeId.incarnation
 * @param featureLevel at which the cluster works; see {@link io.flotilla.node.model.FeatureLevel}
 * @param joinTokens with which new nodes fetch the cluster file
 * @param access users and their rules
 */
public record MetadataImage(
    long revision,
    SortedMap<Integer, NodeInfo> nodes,
    SortedMap<String, TopicInfo> topics,
    Map<Integer, TopicInfo> topicsById,
    SortedMap<Long, RaftGroupInfo> groups,
    long nextTopicId,
    long nextGroup,
    Set<String> removed,
    int featureLevel,
    List<JoinTokenState> joinTokens,
    AccessImage access) {

  /** Of a cluster without users, without removed nodes, and at the lowest feature level. */
  public MetadataImage(
      long revision,
      SortedMap<Integer, NodeInfo> nodes,
      SortedMap<String, TopicInfo> topics,
      Map<Integer, TopicInfo> topicsById,
      SortedMap<Long, RaftGroupInfo> groups,
      long nextTopicId,
      long nextGroup) {
    this(
        revision,
        nodes,
        topics,
        topicsById,
        groups,
        nextTopicId,
        nextGroup,
        Set.of(),
        1,
        List.of(),
        AccessImage.EMPTY);
  }

  public static final MetadataImage EMPTY =
      new MetadataImage(
          0,
          Collections.emptySortedMap(),
          Collections.emptySortedMap(),
          Map.of(),
          Collections.emptySortedMap(),
          1,
          MetadataLimits.FIRST_GROUP);

  /** The highest feature level that all nodes know. */
  public int knownFeatureLevel() {
    return nodes.values().stream().mapToInt(NodeInfo::featureLevel).min().orElse(featureLevel);
  }

  public @Nullable NodeInfo node(int nodeId) {
    return nodes.get(nodeId);
  }

  /** The nodes that are to vote on the metadata. */
  public List<NodeInfo> voters() {
    return nodes.values().stream().filter(node -> !node.observer()).toList();
  }

  /** The node is known, and follows the metadata without a vote. */
  public boolean isObserver(int nodeId) {
    NodeInfo node = nodes.get(nodeId);
    return node != null && node.observer();
  }

  /**
   * An equal image that shares with an earlier one what did not change. An image that was read from
   * rows shares nothing, so all its readers would take everything for new.
   */
  public MetadataImage sharingWith(MetadataImage earlier) {
    SortedMap<String, TopicInfo> byName = shared(topics, earlier.topics);
    Map<Integer, TopicInfo> byId = new HashMap<>();
    byName.values().forEach(topic -> byId.put(topic.topicId(), topic));
    return new MetadataImage(
        revision,
        shared(nodes, earlier.nodes),
        byName,
        Collections.unmodifiableMap(byId),
        shared(groups, earlier.groups),
        nextTopicId,
        nextGroup,
        removed,
        featureLevel,
        joinTokens,
        access.equals(earlier.access) ? earlier.access : access);
  }

  private static <K, V> SortedMap<K, V> shared(SortedMap<K, V> now, SortedMap<K, V> earlier) {
    if (now.equals(earlier)) {
      return earlier;
    }
    SortedMap<K, V> shared = new TreeMap<>(now);
    shared.replaceAll((key, value) -> value.equals(earlier.get(key)) ? earlier.get(key) : value);
    return Collections.unmodifiableSortedMap(shared);
  }

  public @Nullable TopicInfo topic(String name) {
    return topics.get(name);
  }

  public @Nullable TopicInfo topic(int topicId) {
    return topicsById.get(topicId);
  }

  /**
   * Whether an image has the same topics. True only when it shares them, which it does unless one
   * came, changed or went: so that nobody compares thousands at each revision.
   */
  @SuppressWarnings("ReferenceEquality")
  public boolean sharesTopics(MetadataImage other) {
    return topics == other.topics;
  }

  /** The same for one topic of this image. */
  @SuppressWarnings("ReferenceEquality")
  public boolean sharesTopic(TopicInfo topic, MetadataImage other) {
    return topic == other.topic(topic.name());
  }

  /** The same for one group of this image. */
  @SuppressWarnings("ReferenceEquality")
  public boolean sharesGroup(RaftGroupInfo group, MetadataImage other) {
    return group == other.group(group.group());
  }

  /** Topics were deleted after an earlier image, or are unknown to it and were. */
  public boolean deletedSince(MetadataImage earlier) {
    return nextTopicId - earlier.nextTopicId != topics.size() - earlier.topics.size();
  }

  /** The topic was deleted; false when it is newer than the image. */
  public boolean isGone(int topicId) {
    return topicId < nextTopicId && !topicsById.containsKey(topicId);
  }

  /** A partition as people call it: by the name of its topic, as long as there is that topic. */
  public String nameOf(PartitionId id) {
    TopicInfo topic = topic(id.topicId());
    return "partition " + (topic == null ? id : topic.name() + "-" + id.partition());
  }

  /** What a group carries, in words. Ends with its number, which {@code explain} looks for. */
  public String nameOfGroup(RaftGroupInfo group) {
    List<PartitionId> carried = group.partitions();
    String more = carried.size() > 1 ? " and " + (carried.size() - 1) + " more" : "";
    return (carried.isEmpty() ? "" : nameOf(carried.get(0)) + more + " in ")
        + "Raft group "
        + group.group();
  }

  public @Nullable RaftGroupInfo group(long group) {
    return groups.get(group);
  }

  /**
   * The group that carries a partition of a topic, or null when the topic has no such partition.
   */
  public @Nullable RaftGroupInfo group(TopicInfo topic, int partition) {
    return partition < 0 || partition >= topic.partitionCount()
        ? null
        : groups.get(topic.groups().get(partition));
  }
}
