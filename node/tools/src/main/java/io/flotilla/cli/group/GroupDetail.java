package io.flotilla.cli.group;

import com.google.common.base.Strings;
import io.flotilla.client.GroupChange;
import io.flotilla.client.GroupDescription;
import io.flotilla.client.GroupMemberDescription;
import io.flotilla.client.GroupPartitionDescription;
import io.flotilla.client.GroupPartitionDescription.Progress;
import io.flotilla.client.TopicPartition;
import io.flotilla.doctor.GroupText;
import io.flotilla.proto.v1.WorkCounts;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The output of {@code group describe}: all details of a consumer group. */
record GroupDetail(
    String name,
    String kind,
    String headline,
    String state,
    long generation,
    String protocol,
    String assignor,
    Instant created,
    @Nullable Integer coordinator,
    List<PartitionRow> partitions,
    List<MemberRow> members,
    List<ChangeRow> changes) {

  /** One partition. The progress fields are null while its leader cannot report them. */
  record PartitionRow(
      String topic,
      int partition,
      @Nullable String member,
      @Nullable Long committed,
      @Nullable Instant committedTime,
      @Nullable Long logStart,
      @Nullable Long end,
      boolean unread,
      @Nullable Long lagEvents,
      @Nullable Long lagMs,
      @Nullable Instant oldestUnprocessed,
      @Nullable Double consumedPerSecond,
      @Nullable Double publishedPerSecond,
      @Nullable Long catchUpMs,
      boolean fallingBehind,
      @Nullable String problem,
      @Nullable WorkCounts work) {}

  boolean isWork() {
    return !kind.equals(GroupText.word(GroupDescription.Kind.CONSUMER));
  }

  record MemberRow(
      String id,
      @Nullable String instance,
      @Nullable String client,
      String host,
      @Nullable String rack,
      @Nullable Integer node,
      List<String> topics,
      Instant joined,
      List<String> partitions,
      List<String> revoking,
      long sessionTimeoutMs) {}

  /** A change of the group. */
  record ChangeRow(long generation, Instant time, String what) {}

  static GroupDetail of(GroupDescription group) {
    return new GroupDetail(
        group.name(),
        GroupText.word(group.kind()),
        GroupText.headline(group),
        GroupText.word(group.state()),
        group.generation(),
        GroupText.protocol(group),
        GroupText.assignor(group),
        group.created(),
        group.coordinator(),
        group.partitions().stream()
            .sorted(
                Comparator.comparing(GroupDetail::worst)
                    .reversed()
                    .thenComparing(GroupPartitionDescription::partition))
            .map(GroupDetail::partition)
            .toList(),
        group.members().stream().map(GroupDetail::member).toList(),
        group.changes().stream().map(GroupDetail::change).toList());
  }

  /** The sort key: the lag. Partitions with unknown progress come first. */
  private static Duration worst(GroupPartitionDescription partition) {
    Progress progress = partition.progress();
    return progress == null ? Duration.ofDays(Short.MAX_VALUE) : progress.lag();
  }

  private static PartitionRow partition(GroupPartitionDescription one) {
    Progress progress = one.progress();
    Duration catchUp = progress == null ? null : progress.catchUp();
    return new PartitionRow(
        one.partition().topic(),
        one.partition().partition(),
        Strings.emptyToNull(one.memberId()),
        one.committedOffset(),
        one.committed(),
        progress == null ? null : progress.logStartOffset(),
        progress == null ? null : progress.endOffset(),
        one.unread(),
        progress == null ? null : progress.lagEvents(),
        progress == null ? null : progress.lag().toMillis(),
        progress == null ? null : progress.oldestUnprocessed(),
        progress == null ? null : progress.consumedPerSecond(),
        progress == null ? null : progress.publishedPerSecond(),
        catchUp == null ? null : catchUp.toMillis(),
        progress != null && progress.fallingBehind(),
        progress == null ? one.problem() : null,
        one.work());
  }

  private static MemberRow member(GroupMemberDescription one) {
    return new MemberRow(
        one.memberId(),
        Strings.emptyToNull(one.instanceId()),
        Strings.emptyToNull(one.clientId()),
        one.host(),
        Strings.emptyToNull(one.rack()),
        one.node(),
        one.topics(),
        one.joined(),
        one.partitions().stream().map(TopicPartition::toString).toList(),
        one.revoking().stream().map(TopicPartition::toString).toList(),
        one.sessionTimeout().toMillis());
  }

  private static ChangeRow change(GroupChange one) {
    return new ChangeRow(one.generation(), one.time(), one.description());
  }
}
