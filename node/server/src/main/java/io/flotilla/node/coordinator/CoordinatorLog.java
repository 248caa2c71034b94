package io.flotilla.node.coordinator;

import io.flotilla.node.model.PartitionId;
import io.flotilla.node.partition.Partition;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.PartitionCommand;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A coordinator's partition, which this node leads. A simulation supplies its own functions.
 *
 * @param term the Raft term of the leadership
 * @param propose completes when the command is applied here
 * @param confirm completes when a majority has confirmed the leadership
 */
public record CoordinatorLog(
    PartitionId id,
    long term,
    Function<PartitionCommand, CompletableFuture<AppendOutcome>> propose,
    Supplier<CompletableFuture<?>> confirm) {

  /** Returns null unless this node leads the partition. */
  public static @Nullable CoordinatorLog of(@Nullable Partition partition) {
    if (partition == null) {
      return null;
    }
    long term = partition.term(); // Read first, or it could be a later one that is not led yet.
    return partition.leads()
        ? new CoordinatorLog(
            partition.id(),
            term,
            command -> partition.propose(command, ""),
            partition.raftLog()::barrier)
        : null;
  }

  boolean isSameLeadership(@Nullable CoordinatorLog other) {
    return other != null && id.equals(other.id) && term == other.term;
  }
}
