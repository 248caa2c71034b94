package io.flotilla.node.broker.member;

import io.flotilla.node.broker.group.OffsetRouting;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.ClaimOffset;
import io.flotilla.proto.state.v1.CommitOffset;
import io.flotilla.proto.state.v1.OffsetCommand;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.proto.types.v1.StartFrom;
import java.util.HashSet;
import java.util.Set;

/**
 * Builds a member's commands for committed offsets: claim a partition, or commit an offset.
 * Confined to the member's serial executor.
 */
final class OffsetCommands {

  private final String group;
  private final Position from;
  private final Set<PartitionId> lost = new HashSet<>();
  private long creationGeneration;

  /**
   * @param from the start position if there is no committed offset
   */
  OffsetCommands(String group, Position from) {
    this.group = group;
    this.from = from;
  }

  /** Sets the generation in which the group was created. */
  void createdIn(long generation) {
    creationGeneration = generation;
  }

  /** Its committed offset may be lost, too. A new start at the end would then skip events. */
  void historyLost(HeldPartition one) {
    if (from.getKind() == StartFrom.START_FROM_LATEST && from.getTimeUnixMs() == 0) {
      lost.add(one.id());
    }
  }

  OffsetRouting.OffsetUpdate claim(HeldPartition one) {
    return new OffsetRouting.OffsetUpdate(
        one.id(),
        command(one).setClaim(ClaimOffset.getDefaultInstance()).build(),
        MemberSession.start(from, one.discovered() || lost.contains(one.id()), one.sinceMs()));
  }

  OffsetRouting.OffsetUpdate commit(HeldPartition one, long offset) {
    return new OffsetRouting.OffsetUpdate(
        one.id(),
        command(one)
            .setCommit(
                CommitOffset.newBuilder()
                    .setOffset(offset)
                    .setHistory(one.history())
                    .setClaimed(true)
                    .setForwardOnly(true))
            .build(),
        null);
  }

  private OffsetCommand.Builder command(HeldPartition one) {
    return OffsetCommand.newBuilder()
        .setGroup(group)
        .setGeneration(one.generation())
        .setBornGeneration(creationGeneration);
  }
}
