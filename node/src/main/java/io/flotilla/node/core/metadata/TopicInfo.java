package io.flotilla.node.core.metadata;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.Cleanup;
import io.flotilla.proto.state.v1.StoredTopicSettings;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.List;

/**
 * A topic. Immutable.
 *
 * @param topicId never used again, unlike the name
 * @param groups the Raft group that carries each partition, by partition number
 * @param settings what the topic itself sets
 * @param growths each time that partitions were added, in order
 */
public record TopicInfo(
    int topicId,
    String name,
    int replicationFactor,
    long createdUnixMs,
    List<Long> groups,
    StoredTopicSettings settings,
    List<Growth> growths) {

  /**
   * Partitions were added.
   *
   * @param before how many there were
   * @param nextProducerId ids below it were given out by then
   */
  public record Growth(int before, long nextProducerId) {}

  public TopicInfo {
    groups = List.copyOf(groups);
    growths = List.copyOf(growths);
  }

  /** A topic with the partitions that it was created with. */
  public TopicInfo(
      int topicId,
      String name,
      int replicationFactor,
      long createdUnixMs,
      List<Long> groups,
      StoredTopicSettings settings) {
    this(topicId, name, replicationFactor, createdUnixMs, groups, settings, List.of());
  }

  /** The settings in force. */
  public StoredTopicSettings settingsOver(StoredTopicSettings defaults) {
    return defaults.toBuilder().mergeFrom(settings).build();
  }

  /** Of each key only the last event is kept: events need one. */
  public boolean compacts() {
    return compacts(settings);
  }

  static boolean compacts(StoredTopicSettings settings) {
    return settings.getCleanup() == Cleanup.CLEANUP_COMPACT
        || settings.getCleanup() == Cleanup.CLEANUP_BOTH;
  }

  /** Old events go by time and size, or when they are told to. */
  public boolean deletes() {
    return settings.getCleanup() != Cleanup.CLEANUP_COMPACT;
  }

  public int partitionCount() {
    return groups.size();
  }

  /** A partition; refuses a number that there is not. */
  public PartitionId partition(int number) {
    if (number < 0) {
      throw FlotillaException.invalid("partition is " + number + "; it must not be negative");
    }
    if (number >= partitionCount()) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND,
          "topic \"%s\" has no partition %d; it has 0 to %d"
              .formatted(name, number, partitionCount() - 1));
    }
    return new PartitionId(topicId, number);
  }

  /**
   * How many partitions there were when a producer was first opened. Its numbered requests are
   * spread over those: a repeated one must get where the first one did.
   */
  public int partitionCountFor(long producerId) {
    return growths.stream()
        .filter(growth -> producerId < growth.nextProducerId())
        .findFirst()
        .map(Growth::before)
        .orElse(partitionCount());
  }
}
