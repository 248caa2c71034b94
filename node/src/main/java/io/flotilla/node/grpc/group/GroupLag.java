package io.flotilla.node.grpc.group;

import io.flotilla.node.grpc.call.Messages;
import io.flotilla.proto.internal.v1.OffsetSnapshot;
import io.flotilla.proto.state.v1.OffsetMark;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.v1.GroupPartition;
import io.flotilla.proto.v1.TopicPartition;
import org.jspecify.annotations.Nullable;

/** The lag of a consumer group in a partition, in events and in time. Stateless. */
final class GroupLag {

  private static final double MS_A_SECOND = 1_000;

  /** A rate over a shorter time is not meaningful. */
  private static final long RATE_MS_MIN = 1_000;

  private GroupLag() {}

  /**
   * Describes a group's progress in one partition.
   *
   * @param owner the member that owns the partition; null if none
   * @param unread whether the group has members, but none of them reads the topic
   */
  static GroupPartition partition(
      TopicPartition name, @Nullable String owner, boolean unread, OffsetSnapshot snapshot) {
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
    if (!snapshot.getCommittedOffset().isEmpty()) {
      lag(result, state(snapshot), snapshot);
    }
    return result.build();
  }

  static OffsetState state(OffsetSnapshot snapshot) {
    return Messages.parse(OffsetState.parser(), snapshot.getCommittedOffset(), "an offset");
  }

  private static void lag(
      GroupPartition.Builder result, OffsetState committed, OffsetSnapshot snapshot) {
    result
        .setCommittedOffset(committed.getOffset())
        .setCommittedUnixMs(committed.getCommittedUnixMs());
    if (result.getUnread()) {
      return;
    }
    // Events that were trimmed or removed by compaction can no longer be processed.
    long next =
        Math.max(
            snapshot.hasWaitingOffset() ? snapshot.getWaitingOffset() : committed.getOffset(),
            snapshot.getLogStartOffset());
    long lag = Math.max(0, snapshot.getEndOffset() - next);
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

  private static void rates(
      GroupPartition.Builder result, OffsetState committed, OffsetSnapshot snapshot, long lag) {
    OffsetMark since = committed.hasOlderMark() ? committed.getOlderMark() : committed.getMark();
    long ms = snapshot.getNowUnixMs() - since.getTimeUnixMs();
    if (ms < RATE_MS_MIN) {
      return;
    }
    double consumed = Math.max(0, committed.getOffset() - since.getOffset()) * MS_A_SECOND / ms;
    double published =
        Math.max(0, snapshot.getEndOffset() - since.getEndOffset()) * MS_A_SECOND / ms;
    result.setConsumedPerSecond(consumed).setPublishedPerSecond(published);
    if (lag > 0) {
      double gain = consumed - published;
      result.setCatchUpMs(gain > 0 ? Math.round(lag / gain * MS_A_SECOND) : -1);
    }
  }
}
