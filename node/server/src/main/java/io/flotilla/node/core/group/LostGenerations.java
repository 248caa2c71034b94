package io.flotilla.node.core.group;

import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.OwnedPartition;
import io.flotilla.proto.state.v1.RestoreGroup;

/**
 * A coordinator that was restored from an old disk gives out generations that partitions already
 * fence. This class detects that from a committed offset, and raises the group's generation. Pure.
 */
final class LostGenerations {
  private LostGenerations() {}

  /** Skips the lost generations, if the report shows that there are some. */
  static void skip(ConsumerGroup group, RestoreGroup report, long timeMs) {
    long own = group.row().getGeneration();
    // A classic group claims with its own generation, so it may fence its members' commits itself.
    if ((report.getSkipIfBehind() && report.getGeneration() > own)
        || (!group.isClassic() && isAssigned(group, report.getFencedClaim()))) {
      group.skipTo(Math.max(report.getGeneration(), own) + 1, timeMs);
    }
  }

  private static boolean isAssigned(ConsumerGroup group, OwnedPartition claim) {
    if (claim.getTopicId() <= 0 || claim.getPartition() < 0) {
      return false;
    }
    PartitionId id = new PartitionId(claim.getTopicId(), claim.getPartition());
    Long generation = claim.getGeneration();
    return group.members.values().stream().anyMatch(one -> generation.equals(one.owned.get(id)));
  }
}
