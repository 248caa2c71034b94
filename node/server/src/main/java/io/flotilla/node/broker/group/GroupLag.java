package io.flotilla.node.broker.group;

import io.flotilla.node.core.group.Discovery;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.core.work.WorkRows;
import io.flotilla.node.model.Coordinators;
import io.flotilla.node.model.Messages;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.internal.v1.OffsetSnapshot;
import io.flotilla.proto.state.v1.ConsumerGroupState;
import io.flotilla.proto.state.v1.GroupSubscription;
import io.flotilla.proto.state.v1.GroupTopic;
import io.flotilla.proto.state.v1.OffsetMark;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.WorkState;
import io.flotilla.proto.v1.GroupPartition;
import io.flotilla.proto.v1.TopicPartition;
import io.flotilla.proto.v1.WorkCounts;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The lag of a consumer group in a partition, in events and in time. Stateless. */
public final class GroupLag {

  private static final double MS_A_SECOND = 1_000;

  /** A rate over a shorter time is not meaningful. */
  private static final long RATE_MS_MIN = 1_000;

  /** After this long without a commit, earlier commits no longer count as a rate. */
  private static final long SILENT_MS_MAX = 30_000;

  /**
   * A Kafka client's offset that means the log start, wherever that is when it is fetched. It is
   * stored as the leader epoch of offset 0.
   */
  public static final int EARLIEST = -2;

  private GroupLag() {}

  /**
   * The partitions that appeared after the group had subscribed. All their events are lag until it
   * commits there. Of a group with members, only the topics that they read count.
   */
  public static Set<PartitionId> discovered(ConsumerGroupState group, MetadataImage image) {
    boolean empty = group.getIdleSinceUnixMs() != 0;
    Map<Integer, Integer> known = new HashMap<>();
    for (GroupTopic topic : empty ? group.getLeftList() : group.getTopicsList()) {
      known.put(topic.getTopicId(), topic.getFirstDiscovered());
    }
    Set<PartitionId> found = new HashSet<>();
    // Only an empty group may not know all topics that it has subscribed to.
    for (TopicInfo topic :
        empty && group.getSubscriptionsCount() > 0
            ? subscribed(group, image)
            : recorded(group, image).values()) {
      Integer first = known.get(topic.topicId());
      if (first == null) {
        first =
            empty && Discovery.isNew(group, topic.topicId(), topic.name())
                ? 0
                : topic.partitionCount();
      }
      for (int i = first; i < topic.partitionCount(); i++) {
        found.add(topic.partition(i));
      }
    }
    return found;
  }

  /** The recorded topics, and those that the group's subscriptions may match. */
  private static Collection<TopicInfo> subscribed(ConsumerGroupState group, MetadataImage image) {
    Map<Integer, TopicInfo> topics = recorded(group, image);
    for (GroupSubscription one : group.getSubscriptionsList()) {
      if (one.getPattern().contains("*")) {
        return image.topics().values();
      }
      Optional.ofNullable(image.topic(one.getPattern()))
          .ifPresent(topic -> topics.put(topic.topicId(), topic));
    }
    return topics.values();
  }

  private static Map<Integer, TopicInfo> recorded(ConsumerGroupState group, MetadataImage image) {
    Map<Integer, TopicInfo> topics = new HashMap<>();
    Discovery.topics(group)
        .map(one -> image.topicsById().get(one.getTopicId()))
        .filter(Objects::nonNull)
        .forEach(topic -> topics.put(topic.topicId(), topic));
    return topics;
  }

  /** The topics in which a group may have offsets, by id. */
  static Map<Integer, TopicInfo> topics(ConsumerGroupState group, MetadataImage image) {
    boolean listed =
        group.getListsAllTopics()
            && group.getGeneration() >= image.generationMin(Coordinators.of(group.getName()));
    return listed ? recorded(group, image) : image.topicsById();
  }

  static List<PartitionId> partitions(Collection<TopicInfo> topics) {
    return topics.stream()
        .flatMap(topic -> IntStream.range(0, topic.partitionCount()).mapToObj(topic::partition))
        .toList();
  }

  /**
   * Describes a group's progress in one partition.
   *
   * @param owner the member that owns the partition; null if none
   * @param unread whether the group has members, but none of them reads the topic
   * @param discovered whether the group starts at the log start if it has no committed offset
   */
  public static GroupPartition partition(
      TopicPartition name,
      @Nullable String owner,
      boolean unread,
      boolean discovered,
      OffsetSnapshot snapshot) {
    GroupPartition.Builder result =
        GroupPartition.newBuilder()
            .setTopic(name.getTopic())
            .setTopicId(name.getTopicId())
            .setPartition(name.getPartition())
            .setMemberId(owner == null ? "" : owner)
            .setUnread(unread);
    if (snapshot.hasFailure()) {
      return result.setFailure(snapshot.getFailure()).build();
    }
    result.setLogStartOffset(snapshot.getLogStartOffset()).setEndOffset(snapshot.getEndOffset());
    if (snapshot.hasHeldBy() && !unread) {
      result.setHeldBy(snapshot.getHeldBy());
    }
    if (!snapshot.getCommittedOffset().isEmpty()) {
      OffsetState committed = state(snapshot);
      result
          .setCommittedOffset(committed.getOffset())
          .setCommittedUnixMs(committed.getCommittedUnixMs());
      if (committed.hasWork()) {
        result.setWork(counts(committed.getWork(), snapshot));
      }
      lag(result, committed, snapshot);
    } else if (discovered) {
      lag(result, OffsetState.getDefaultInstance(), snapshot);
    }
    return result.build();
  }

  private static WorkCounts counts(WorkState work, OffsetSnapshot snapshot) {
    return WorkCounts.newBuilder()
        .setLeasedEvents(work.getLeasedEvents())
        .setFailingEvents(work.getFailingEvents())
        .setParkedEvents(work.getParkedEvents())
        .setDeadLetteredEvents(work.getDeadLetteredEvents())
        .setSkippedEvents(work.getSkippedEvents())
        .setExpiredEvents(work.getExpiredEvents())
        .setSupersededEvents(work.getSupersededEvents())
        .setOldestOpenUnixMs(snapshot.getOldestOpenUnixMs())
        .setReadyEvents(
            WorkRows.readyEvents(
                work,
                snapshot.getLogStartOffset(),
                lagEnd(snapshot) - snapshot.getHeldAtEnd(),
                snapshot.getNowUnixMs()))
        .setObstacle(work.getProgress().getObstacle())
        .build();
  }

  public static OffsetState state(OffsetSnapshot snapshot) {
    return Messages.parse(OffsetState.parser(), snapshot.getCommittedOffset(), "an offset");
  }

  private static void lag(
      GroupPartition.Builder result, OffsetState committed, OffsetSnapshot snapshot) {
    if (result.getUnread()) {
      return;
    }
    long lag =
        committed.hasWork()
            ? WorkRows.openEvents(
                committed.getWork(), snapshot.getLogStartOffset(), lagEnd(snapshot))
            : events(committed.getOffset(), snapshot);
    result.setLagEvents(lag);
    long oldest = snapshot.getOldestUnprocessedUnixMs();
    if (lag > 0 && oldest > 0) {
      result
          .setOldestUnprocessedUnixMs(oldest)
          .setLagMs(Math.max(0, snapshot.getNowUnixMs() - oldest));
    }
    if (committed.hasMark()) {
      rates(result, committed, snapshot, lag);
    }
  }

  /** Events that were trimmed or removed by compaction do not count. */
  public static long events(long from, OffsetSnapshot snapshot) {
    long next =
        Math.max(
            snapshot.hasWaitingOffset() ? snapshot.getWaitingOffset() : from,
            snapshot.getLogStartOffset());
    return Math.max(0, lagEnd(snapshot) - next);
  }

  private static long lagEnd(OffsetSnapshot snapshot) {
    return snapshot.getEndOffset() - snapshot.getAbortedAtEnd();
  }

  private static void rates(
      GroupPartition.Builder result, OffsetState committed, OffsetSnapshot snapshot, long lag) {
    OffsetMark since = committed.hasOlderMark() ? committed.getOlderMark() : committed.getMark();
    long ms = snapshot.getNowUnixMs() - since.getTimeUnixMs();
    if (ms < RATE_MS_MIN) {
      return;
    }
    boolean silent = snapshot.getNowUnixMs() - committed.getCommittedUnixMs() > SILENT_MS_MAX;
    double consumed =
        silent
            ? 0
            : Math.max(0, WorkRows.settled(committed) - since.getOffset()) * MS_A_SECOND / ms;
    double published =
        Math.max(0, snapshot.getEndOffset() - since.getEndOffset()) * MS_A_SECOND / ms;
    result.setConsumedPerSecond(consumed).setPublishedPerSecond(published);
    boolean onlyParked =
        result.getWork().getParkedEvents() > 0 && result.getOldestUnprocessedUnixMs() == 0;
    if (lag > 0 && !onlyParked) {
      double gain = consumed - published;
      result.setCatchUpMs(gain > 0 ? Math.round(lag / gain * MS_A_SECOND) : -1);
    }
  }
}
