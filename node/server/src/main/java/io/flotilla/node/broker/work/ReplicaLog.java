package io.flotilla.node.broker.work;

import io.flotilla.node.core.log.WorkRows;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.partition.NotLoaded;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.partition.ReadResult;
import io.flotilla.node.queue.WorkLog;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.task.Slots;
import org.jspecify.annotations.Nullable;

/** A dispatcher's view of its partition on this node. Confined to that dispatcher. */
final class ReplicaLog implements WorkLog {
  private static final int READ_BYTES = 128 << 10;

  /** Every dispatcher may have this much for keys, so that other groups cannot stop it. */
  private static final long OWN_KEY_BYTES = 32 << 10;

  /** A user's part of the node's memory for dispatchers. */
  private static final class Reservation {
    private static final long UNIT_BYTES = 32 << 10;

    private final Slots slots;
    private final String user;
    private long held;

    Reservation(Slots slots, String user) {
      this.slots = slots;
      this.user = user;
    }

    boolean resize(long bytes) {
      long wanted = (Math.max(0, bytes) + UNIT_BYTES - 1) / UNIT_BYTES * UNIT_BYTES;
      if (wanted > held && !slots.tryAcquire(user, wanted - held)) {
        return false;
      } else if (wanted < held) {
        slots.release(user, held - wanted);
      }
      held = wanted;
      return true;
    }
  }

  private final Partition partition;
  private final String group;
  private final String user;
  private final int recoveries;
  private final Runnable onLoaded;
  private final Reservation keys;
  private final Reservation events;

  ReplicaLog(Dispatchers all, Partition partition, String group, String user, Runnable onLoaded) {
    this.partition = partition;
    this.group = group;
    this.user = user;
    this.onLoaded = onLoaded;
    this.keys = new Reservation(all.keyBytes, user);
    this.events = new Reservation(all.eventBytes, user);
    RaftGroupInfo raftGroup = all.node.router().group(partition.id());
    this.recoveries = raftGroup == null ? 0 : raftGroup.recoveries();
  }

  @Override
  public PartitionState state() {
    return partition.state();
  }

  @Override
  public long end() {
    return partition.highWatermark();
  }

  @Override
  public int recoveries() {
    return recoveries;
  }

  @Override
  public @Nullable OffsetState row() {
    return partition.committedOffsets().get(group);
  }

  @Override
  public WorkRows rows() {
    return partition.committedOffsets().workRows(group);
  }

  @Override
  public @Nullable Batches read(long offset) {
    try {
      ReadResult read = partition.read(offset, READ_BYTES, user);
      return new Batches(read.batches(), read.nextOffset());
    } catch (NotLoaded evicted) {
      var unused = evicted.await(onLoaded);
      return null;
    }
  }

  @Override
  public boolean hasRoomForKeys(long bytes) {
    return keys.resize(bytes - OWN_KEY_BYTES);
  }

  @Override
  public boolean hasRoomForEvents(long bytes) {
    return events.resize(bytes);
  }

  void close() {
    var unused = keys.resize(0) && events.resize(0);
  }
}
