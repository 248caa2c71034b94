package io.flotilla.node.partition;

import static java.util.Objects.requireNonNull;

import io.flotilla.node.core.machine.CommandKind;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.disk.FullDisks;
import io.flotilla.node.model.FeatureLevel;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.raft.Replica;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.OffsetCommand;
import io.flotilla.proto.state.v1.PartitionCommand;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The only way into the log of a Raft group. It checks each command against the rules of its {@link
 * CommandKind}, so that no proposer can forget a check. Thread-safe.
 */
public final class RaftGroupLog {
  private static final Duration RETRY_AFTER = Duration.ofMillis(50);

  private static final long RECENT_NANOS = Duration.ofMillis(500).toNanos();

  private record Barrier(long beganNanos, CompletableFuture<Void> done) {}

  private volatile @Nullable Barrier recent;

  final Replica replica;
  final GroupCommitter committer;
  private final Supplier<MetadataImage> images;
  private final FullDisks disks;

  RaftGroupLog(
      Replica replica, GroupCommitter committer, Supplier<MetadataImage> images, FullDisks disks) {
    this.replica = replica;
    this.committer = committer;
    this.images = images;
    this.disks = disks;
  }

  /**
   * Like {@link Partition#propose}, for a command that is allowed in any topic. Its partition must
   * belong to this Raft group, but may be new or deleted, and so not open.
   */
  public CompletableFuture<AppendOutcome> propose(PartitionCommand command) {
    return propose(command, "", null);
  }

  CompletableFuture<AppendOutcome> propose(
      PartitionCommand command, String user, @Nullable Partition open) {
    try {
      CommandKind kind = CommandKind.of(command);
      check(command, kind, open);
      Supplier<@Nullable FlotillaException> closed = () -> topicError(kind, open);
      if (kind.limit() == CommandKind.Limit.NONE) {
        return submit(command, kind, closed);
      }
      InFlightBytes limit = requireNonNull(open).inFlight(kind.limit());
      long bytes = InFlightBytes.of(command);
      if (!limit.tryTake(user, bytes)) {
        throw FlotillaException.throttled(
            "too many bytes are in flight to partition " + open.id() + " or through this node",
            RETRY_AFTER);
      }
      return submit(command, kind, closed)
          .whenComplete((outcome, fault) -> limit.giveBack(user, bytes));
    } catch (FlotillaException why) {
      return CompletableFuture.failedFuture(why);
    }
  }

  private CompletableFuture<AppendOutcome> submit(
      PartitionCommand command, CommandKind kind, Supplier<@Nullable FlotillaException> closed) {
    return kind.needsSpace()
        ? disks.ifItFits(command.getSerializedSize(), () -> committer.submit(command, closed))
        : committer.submit(command, closed);
  }

  private void check(PartitionCommand command, CommandKind kind, @Nullable Partition open) {
    FlotillaException wrongTopic = topicError(kind, open);
    if (wrongTopic != null) {
      throw wrongTopic;
    }
    if (!replica.isLeaderReady() || (open != null && open.closed())) {
      throw FlotillaException.notLeader(
          "this node does not lead partition " + PartitionId.of(command.getPartitionId()), null);
    }
    FeatureLevel.requireSeen(command, images.get().featureLevel());
    if (kind.needsSpace() && !disks.isEmpty()) {
      requireSpace();
    }
    if (kind.needsSpace() && open != null) {
      open.deletionLimits().requireRoom();
    }
    if (command.hasCommittedOffset() && !disks.isEmpty()) {
      requireSpaceForRow(command.getCommittedOffset(), requireNonNull(open));
    }
  }

  private void requireSpaceForRow(OffsetCommand command, Partition open) {
    RaftGroupInfo group = images.get().groups().get(replica.group());
    FlotillaException full = group == null ? null : disks.rejectionOfRows(group.nodeIds());
    if (full != null && open.committedOffsets().needsSpace(command)) {
      throw full;
    }
  }

  private static @Nullable FlotillaException topicError(
      CommandKind kind, @Nullable Partition open) {
    return switch (kind.topic()) {
      case ANY -> null;
      case WRITABLE -> requireNonNull(open).gate().ofWrite(open.cachedState().getBackup());
      case RESTORING -> requireNonNull(open).gate().ofImport();
      case HIDDEN -> requireNonNull(open).gate().ofCoordinator();
    };
  }

  /** The error mentions the bucket if a topic's space depends on it. */
  private void requireSpace() {
    MetadataImage image = images.get();
    RaftGroupInfo group = image.groups().get(replica.group());
    FlotillaException full = group == null ? null : disks.rejection(group.nodeIds());
    if (group == null || full == null) {
      return;
    }
    if (group.partitions().stream()
        .map(id -> image.topic(id.topicId()))
        .noneMatch(topic -> topic != null && topic.evicts())) {
      throw full;
    }
    String hint =
        image.backup().getRunning()
            ? ". Tiered topics free space only while the bucket works: see flotilla backup status"
            : ". Tiered topics free no space, because the backup does not run";
    throw new FlotillaException(
        full.reason(), full.getMessage() + hint, full.metadata(), null, null);
  }

  /** Whether no replica's node warns of its disk. */
  boolean disksHaveRoom() {
    RaftGroupInfo group = images.get().groups().get(replica.group());
    return group == null || group.nodeIds().stream().allMatch(disks::hasRoom);
  }

  /** See {@link FullDisks#shortage}. */
  @Nullable FlotillaException shortage(long bytes) {
    RaftGroupInfo group = images.get().groups().get(replica.group());
    return group == null ? null : disks.shortage(group.nodeIds(), bytes);
  }

  /** Completes once a majority has confirmed this leader, and it has applied all earlier writes. */
  public CompletableFuture<Void> barrier() {
    return committer.barrier();
  }

  CompletableFuture<Void> barrierBehind(PartitionId queued) {
    return committer.barrierBehind(queued.toLong());
  }

  /**
   * Like {@link #barrier}, but may have begun a moment ago. A new leader's writes since are missed.
   */
  CompletableFuture<Void> recentBarrier() {
    Barrier last = recent;
    long now = System.nanoTime();
    if (last == null
        || now - last.beganNanos > RECENT_NANOS
        || last.done.isCompletedExceptionally()
        || !replica.isLeaderReady()) {
      last = new Barrier(now, barrier());
      recent = last;
    }
    return last.done;
  }

  /** How long the last entry took to apply. */
  public long lastApplyNanos() {
    return replica.lastApplyNanos();
  }

  public boolean hasLaggingFollower() {
    return replica.hasLaggingFollower();
  }
}
