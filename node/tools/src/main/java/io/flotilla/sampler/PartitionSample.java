package io.flotilla.sampler;

import io.flotilla.client.ReplicaDescription;
import io.flotilla.client.ReplicaDescription.Role;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A sample of a partition, as its replicas reported it.
 *
 * @param partition its number
 * @param replicas its replicas, sorted by node; a replica whose node did not respond has no role
 * @param perSecond recent events per second
 * @param countedEnd the events before this offset were counted in a rate, or are older than the
 *     first sample; -1: unknown
 */
public record PartitionSample(
    int partition, List<ReplicaDescription> replicas, double perSecond, long countedEnd) {

  public PartitionSample {
    replicas = List.copyOf(replicas);
  }

  /** The leader with the highest term; null if no replica reports that it leads. */
  public @Nullable ReplicaDescription leader() {
    return replicas.stream()
        .filter(replica -> replica.role() == Role.LEADER)
        .max(Comparator.comparingLong(ReplicaDescription::term))
        .orElse(null);
  }

  public int leaderNode() {
    ReplicaDescription leader = leader();
    return leader == null ? 0 : leader.nodeId();
  }

  /** Replicas that are neither leader nor follower. */
  public List<ReplicaDescription> missing() {
    return replicas.stream()
        .filter(replica -> replica.role() != Role.LEADER && replica.role() != Role.FOLLOWER)
        .toList();
  }

  /** The offset after its last event: the highest that a replica reported. */
  public long end() {
    return replicas.stream().mapToLong(ReplicaDescription::highWatermark).max().orElse(0);
  }

  /** The offset of its first event. */
  public long start() {
    ReplicaDescription leader = leader();
    return leader != null
        ? leader.logStartOffset()
        : replicas.stream().mapToLong(ReplicaDescription::logStartOffset).max().orElse(0);
  }

  /** How many scheduled events wait, by the replica that has applied most. */
  public long scheduledEvents() {
    return replicas.stream()
        .max(Comparator.comparingLong(ReplicaDescription::appliedIndex))
        .map(ReplicaDescription::scheduledEvents)
        .orElse(0L);
  }

  /** The bytes of its events on its leader; without one, on its largest replica. */
  public long storedBytes() {
    ReplicaDescription leader = leader();
    return leader != null
        ? leader.storedBytes() + leader.evictedBytes()
        : replicas.stream()
            .mapToLong(one -> one.storedBytes() + one.evictedBytes())
            .max()
            .orElse(0);
  }
}
