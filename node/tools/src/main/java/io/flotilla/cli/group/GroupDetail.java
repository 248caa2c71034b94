package io.flotilla.cli.group;

import com.google.common.base.Strings;
import io.flotilla.cli.output.Doc;
import io.flotilla.client.GroupChange;
import io.flotilla.client.GroupDescription;
import io.flotilla.client.GroupMemberDescription;
import io.flotilla.client.GroupPartitionDescription;
import io.flotilla.client.GroupPartitionDescription.Progress;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.WorkCounts;
import io.flotilla.doctor.GroupText;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The output of {@code group describe}: all details of a consumer group. */
@Doc("A consumer group with its partitions and members.")
record GroupDetail(
    @Doc("Its name.") String name,
    @Doc("consumer, work or unordered_work.") String kind,
    @Doc("A summary of its status.") String headline,
    @Doc("empty (it has no members), stable, rebalancing or unknown.") String state,
    @Doc("Increases with each change of the target assignment.") long generation,
    @Doc("The protocol of its members: grpc, kafka-classic or kafka-consumer.") String protocol,
    @Doc(
            "The assignment strategy: sticky, range, rack_aware, or what classic Kafka clients"
                + " chose; none for a work group.")
        String assignor,
    @Doc("When it was created.") Instant created,
    @Doc("The node that leads its coordinator; null when none is known.")
        @Nullable Integer coordinator,
    @Doc("Its partitions, those with the longest lag first.") List<PartitionRow> partitions,
    @Doc("Its members.") List<MemberRow> members,
    @Doc("Its recent changes, newest first.") List<ChangeRow> changes) {

  /** One partition. The progress fields are null while its leader cannot report them. */
  @Doc("A partition that is assigned or has a committed offset.")
  record PartitionRow(
      @Doc("The topic.") String topic,
      @Doc("The partition.") int partition,
      @Doc("The id of the member that owns it; null: none.") @Nullable String member,
      @Doc("The next event to process; null: nothing is committed.") @Nullable Long committed,
      @Doc("When that was committed.") @Nullable Instant committedTime,
      @Doc("The log start: the first retained offset.") @Nullable Long logStart,
      @Doc("The offset that the next event gets.") @Nullable Long end,
      @Doc("The group has members, but none reads the topic. Its events do not count as lag.")
          boolean unread,
      @Doc("How many offsets are between the committed one and the end.") @Nullable Long lagEvents,
      @Doc("How long the oldest unprocessed event has been waiting; 0: no lag.")
          @Nullable Long lagMs,
      @Doc("When that event was appended; null: no lag.") @Nullable Instant oldestUnprocessed,
      @Doc("The group's recent commit rate, in events per second.")
          @Nullable Double consumedPerSecond,
      @Doc("The recent publish rate, in events per second.") @Nullable Double publishedPerSecond,
      @Doc("Estimated time until the lag is 0; null if there is no lag or no estimate.")
          @Nullable Long catchUpMs,
      @Doc("At these rates the group will not catch up.") boolean fallingBehind,
      @Doc("Why its figures are missing; null if they are present.") @Nullable String problem,
      @Doc("The counts of a work group; null for a consumer group.") @Nullable WorkRow work) {}

  /** The counts of a work group. */
  @Doc(
      "A work group's events in a partition. Its committed offset is its first open event, its"
          + " lag in events counts the open ones, and its lag in time leaves out parked keys.")
  record WorkRow(
      @Doc("Open events that workers have now.") int leased,
      @Doc("Open events that have had an attempt.") int failing,
      @Doc("Failing events that have had their last attempt.") int parked,
      @Doc("Events copied to a dead-letter topic since the last reset.") long deadLettered,
      @Doc("Events that an operator has skipped since then.") long skipped,
      @Doc("Open events that retention has removed since then.") long expired,
      @Doc("Open events that compaction has removed since then.") long superseded,
      @Doc("When the first open event was appended, parked or not; null: none is open.")
          @Nullable Instant oldestOpen,
      @Doc("Why no further events are read; null: nothing is in the way.")
          @Nullable String obstacle) {}

  boolean isWork() {
    return !kind.equals(GroupText.word(GroupDescription.Kind.CONSUMER));
  }

  /** One member. */
  @Doc("A member.")
  record MemberRow(
      @Doc("Its id.") String id,
      @Doc("Its instance id, which stays the same across restarts; null: none.")
          @Nullable String instance,
      @Doc("The client name that it sent; null: none.") @Nullable String client,
      @Doc("Where it connects from.") String host,
      @Doc("Its rack; null if not set.") @Nullable String rack,
      @Doc("The node that serves it; null: its connection is lost.") @Nullable Integer node,
      @Doc("The topic names and patterns that it subscribes to.") List<String> topics,
      @Doc("When it joined.") Instant joined,
      @Doc("The partitions that it owns, as TOPIC-PARTITION.") List<String> partitions,
      @Doc("The partitions that it still owns and has to release.") List<String> revoking,
      @Doc("How long it stays a member after its connection is lost.") long sessionTimeoutMs) {}

  /** One change. */
  @Doc("A change of the group.")
  record ChangeRow(
      @Doc("The generation that the change created.") long generation,
      @Doc("When it happened.") Instant time,
      @Doc("A description of the change.") String what) {}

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
        work(one.work()));
  }

  private static @Nullable WorkRow work(@Nullable WorkCounts one) {
    return one == null
        ? null
        : new WorkRow(
            one.leased(),
            one.failing(),
            one.parked(),
            one.deadLettered(),
            one.skipped(),
            one.expired(),
            one.superseded(),
            one.oldestOpen(),
            Strings.emptyToNull(one.obstacle()));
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
