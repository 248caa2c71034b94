package io.flotilla.cli.topic;

import io.flotilla.cli.output.Doc;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The output of {@code topic describe}: a topic with its partitions. */
@Doc("A topic with its partitions.")
record TopicDetail(
    @Doc("Its name.") String name,
    @Doc("Its id, which is never reused.") long topicId,
    @Doc("How many partitions.") int partitionCount,
    @Doc("How many replicas each has.") int replicationFactor,
    @Doc("When it was created.") Instant created,
    @Doc("Its partitions, in order.") List<PartitionRow> partitions,
    @Doc("Its settings.") List<SettingRow> settings,
    @Doc("Bytes of its events on one replica, after compression; null if not known.")
        @Nullable Long storedBytes,
    @Doc("The id of the restore that fills it; empty if it is open.") String restore,
    @Doc("How many scheduled events wait.") long scheduledEvents) {

  /** One setting. */
  @Doc("A setting.")
  record SettingRow(
      @Doc("Its name.") String name,
      @Doc("Its effective value, in the format of --set.") String value,
      @Doc("The source of the value: topic or default.") String source) {}

  /** One partition. */
  @Doc("A partition.")
  record PartitionRow(
      @Doc("Its number.") int partition,
      @Doc("The Raft group that replicates it.") long raftGroup,
      @Doc("The nodes that hold a replica; the first is the preferred leader.")
          List<Integer> replicas,
      @Doc("The node that leads; null when none is known.") @Nullable Integer leader,
      @Doc("The term in which it leads.") @Nullable Long term,
      @Doc("The first retained offset; null if no node reported it.") @Nullable Long logStart,
      @Doc("The offset that the next event gets; null if no node reported it.") @Nullable Long end,
      @Doc("Bytes of its events on one replica, after compression; null if not known.")
          @Nullable Long storedBytes,
      @Doc("The part of that which is only in the backup's bucket.") long evictedBytes) {}
}
