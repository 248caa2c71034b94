package io.flotilla.sampler;

import io.flotilla.client.TopicDescription;
import java.util.List;

/**
 * A sample of one topic.
 *
 * @param description the topic's description, with an empty partition list
 * @param partitions the samples of its partitions, sorted by number; some are missing if the
 *     replica list in the cluster's description was truncated
 */
public record TopicSample(TopicDescription description, List<PartitionSample> partitions) {

  public TopicSample {
    partitions = List.copyOf(partitions);
  }

  public String name() {
    return description.name();
  }

  public double perSecond() {
    return partitions.stream().mapToDouble(PartitionSample::perSecond).sum();
  }

  /** The number of offsets in all partitions. After compaction some may have no event. */
  public long events() {
    return partitions.stream().mapToLong(each -> Math.max(0, each.end() - each.start())).sum();
  }

  /** How many scheduled events wait. */
  public long scheduledEvents() {
    return partitions.stream().mapToLong(PartitionSample::scheduledEvents).sum();
  }

  public long leaderless() {
    return partitions.stream().filter(each -> each.leader() == null).count();
  }

  public long incomplete() {
    return partitions.stream().filter(each -> !each.missing().isEmpty()).count();
  }

  /** The bytes of its events on one replica, after compression. */
  public long storedBytes() {
    return partitions.stream().mapToLong(PartitionSample::storedBytes).sum();
  }
}
