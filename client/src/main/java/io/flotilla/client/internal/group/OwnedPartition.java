package io.flotilla.client.internal.group;

import io.flotilla.client.StartPosition;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.internal.admin.OffsetCommitClient;
import io.flotilla.client.internal.read.PartitionReader;
import io.flotilla.proto.v1.AssignedPartition;

/**
 * A partition assigned to a member, with the offsets that it has processed and committed, until it
 * is released or lost. {@code commitSent ≤ processed} and {@code committed ≤ position}, unless the
 * user seeks back. Guarded by the fetcher's monitor.
 */
final class OwnedPartition {

  /** Means that {@code run} has processed every delivered event. */
  static final long NONE = -1;

  final TopicPartition partition;
  final long topicId;
  final long generation;
  final PartitionReader reader;

  /** The group has no committed offset: none was committed, or it has expired. */
  final boolean begins;

  /** The listener was notified of the assignment. */
  boolean announced;

  /** The partition was revoked and must be released. */
  boolean revoked;

  /** The first event that was delivered but not yet processed by {@code run}; or NONE. */
  long unprocessed = NONE;

  /** Events before this offset count as processed, and are committed automatically. */
  long processed;

  /** The offset in the last automatic commit. */
  long commitSent;

  /** The last offset known to be committed. */
  long committed;

  OwnedPartition(AssignedPartition assigned) {
    partition = new TopicPartition(assigned.getTopic(), assigned.getPartition());
    topicId = assigned.getTopicId();
    generation = assigned.getGeneration();
    begins = assigned.getBegins();
    processed = commitSent = committed = assigned.getStartOffset();
    reader =
        new PartitionReader(
            assigned.getTopic(),
            topicId,
            assigned.getPartition(),
            StartPosition.offset(assigned.getStartOffset()),
            PartitionReader.NO_END);
  }

  /** The next event to process. */
  long position() {
    return unprocessed == NONE ? reader.nextOffset() : unprocessed;
  }

  /** Whether some delivered events are not committed. */
  boolean hasUncommitted() {
    return position() > committed || unprocessed != NONE;
  }

  boolean matches(AssignedPartition other) {
    return generation == other.getGeneration() && topicId == other.getTopicId();
  }

  OffsetCommitClient.Item commit(long offset) {
    return new OffsetCommitClient.Item(partition, topicId, generation, offset);
  }

  io.flotilla.proto.v1.TopicPartition wire() {
    return io.flotilla.proto.v1.TopicPartition.newBuilder()
        .setTopic(partition.topic())
        .setTopicId(topicId)
        .setPartition(partition.partition())
        .build();
  }
}
