package io.flotilla.node.broker.kafka.group;

import io.flotilla.node.broker.group.GroupLag;
import io.flotilla.node.core.offsets.ResumePoints;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.internal.v1.KafkaCallResponse;
import io.flotilla.proto.internal.v1.OffsetSnapshot;
import io.flotilla.proto.state.v1.GroupTopic;
import io.flotilla.proto.state.v1.OffsetState;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Where a group of Kafka clients begins without a committed offset. After "no offset", a client
 * begins at the end by default. So it gets the log start where all events are new to its group.
 * Elsewhere it gets a {@link ResumePoints resume point}. One for each request; thread-safe.
 */
final class KafkaStarts {
  /** Flink's transactions are the longest in common use. */
  private static final long TRANSACTION_MS_MAX = Duration.ofHours(1).toMillis();

  static final KafkaStarts NONE = new KafkaStarts(KafkaCallResponse.getDefaultInstance(), false);

  private final Map<Integer, GroupTopic> topics = new HashMap<>();
  private final Map<PartitionId, Boolean> unclaimed = new ConcurrentHashMap<>();
  private final Map<PartitionId, Long> resumeMs = new ConcurrentHashMap<>();
  private final KafkaCallResponse group;

  /**
   * @param stable whether the request asks for stable offsets. Consumers do or have members, while
   *     tools must see that a stopped group has no offset
   */
  KafkaStarts(KafkaCallResponse group, boolean stable) {
    this.group = group;
    if (stable || group.getGenerationsCount() > 0) {
      group.getTopicsList().forEach(topic -> topics.put(topic.getTopicId(), topic));
    }
  }

  Set<Integer> topicIds() {
    return topics.keySet();
  }

  /** The time at which the group began in a partition for which it gets no offset; 0 = now. */
  long resumeMs(PartitionId id) {
    return resumeMs.getOrDefault(id, 0L);
  }

  /** The offset for the client; null if it has to choose one. */
  @Nullable OffsetState offset(PartitionId id, OffsetSnapshot at) {
    resumeMs.remove(id);
    OffsetState.Builder start = OffsetState.newBuilder().setOffset(at.getLogStartOffset());
    if (at.getCommittedOffset().isEmpty()) {
      return beginsAtStart(id, at) ? start.build() : null;
    }
    OffsetState stored = GroupLag.state(at);
    return stored.getKafka().getLeaderEpoch() == GroupLag.EARLIEST
        ? start.setKafka(stored.getKafka().toBuilder().setLeaderEpoch(-1)).build()
        : stored;
  }

  private boolean beginsAtStart(PartitionId id, OffsetSnapshot at) {
    GroupTopic topic = topics.get(id.topicId());
    if (topic == null) {
      return false;
    }
    if (at.getCleared()) { // KafkaJS commits -1 by itself, but not the end that it then finds.
      resumeMs.put(id, at.getClaimedUnixMs());
      return false;
    }
    if (id.partition() >= topic.getFirstDiscovered()
        || topic.getWithheldList().contains(id.partition())
        || at.getOldestUnprocessedUnixMs() > topic.getSinceUnixMs()) {
      return true;
    }
    // The request reads the partition again after it has claimed it.
    boolean first =
        unclaimed.computeIfAbsent(id, any -> at.getGeneration() < group.getBornGeneration());
    // A new group needs no point, which would also reach other clients with its id.
    if (!first || topic.getSinceUnixMs() < group.getBeginningUnixMs()) {
      resumeMs.put(id, beforeTransactions(topic.getSinceUnixMs(), at.getClaimedUnixMs()));
    }
    return false;
  }

  /**
   * A transaction that was open at that time has earlier events, which no member got. The log does
   * not tell when transactions were open, except at the group's first claim.
   */
  private static long beforeTransactions(long sinceMs, long claimedMs) {
    return claimedMs == 0 ? sinceMs : Math.clamp(claimedMs, sinceMs - TRANSACTION_MS_MAX, sinceMs);
  }
}
