package io.flotilla.node.broker.work;

import io.flotilla.node.budget.Holding;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.work.WorkRows;
import io.flotilla.node.metrics.JobMeters;
import io.flotilla.node.model.Isolation;
import io.flotilla.node.partition.LogCursor;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.partition.ReadResult;
import io.flotilla.node.queue.WorkLog;
import io.flotilla.node.queue.WorkLog.Result;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.PartitionState;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** A dispatcher's view of its partition on this node. Confined to that dispatcher. */
final class ReplicaLog implements WorkLog {
  private static final int READ_BYTES = 128 << 10;

  private final Partition partition;
  private final String group;
  private final LogCursor reader;
  private final LogCursor tail; // It waits for new events while the reader loads old ones.
  private final int recoveries;
  private final Runnable onLoaded;
  private final JobMeters.OfGroup meters;
  final DispatcherMemory.Share memory;

  ReplicaLog(
      Dispatchers all,
      Partition partition,
      String group,
      String user,
      Holding ofUser,
      Runnable onLoaded) {
    this.partition = partition;
    this.group = group;
    this.reader = partition.open(0, Isolation.READ_COMMITTED, user);
    this.tail = partition.open(0, Isolation.READ_COMMITTED, user);
    this.onLoaded = onLoaded;
    this.memory = all.memory.share(user, group, ofUser);
    this.meters = all.meters.of(group);
    RaftGroupInfo raftGroup = all.node.router().group(partition.id());
    this.recoveries = raftGroup == null ? 0 : raftGroup.recoveries();
  }

  @Override
  public PartitionState state() {
    return partition.state();
  }

  @Override
  public long end() {
    return partition.bounds().stable();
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
    reader.seek(offset);
    ReadResult read = reader.next(READ_BYTES);
    if (reader.isLoading()) {
      reader.await(onLoaded);
      return null;
    }
    return new Batches(read.batches(), read.nextOffset());
  }

  /** Signals once when the event at an offset can be read. */
  void await(long offset, Runnable signal) {
    tail.seek(offset);
    tail.await(signal);
  }

  @Override
  public boolean hasCapacityForKeys(long bytes) {
    return memory.resizeKeys(bytes);
  }

  @Override
  public void requireCapacityForKeys(long bytes) {
    memory.requireKeys(bytes);
  }

  @Override
  public boolean hasCapacityForEvents(long bytes) {
    return memory.resizeEvents(bytes);
  }

  @Override
  public void ended(Result result, long ms) {
    LongAdder count =
        switch (result) {
          case ACK -> meters.acks();
          case NACK -> meters.nacks();
          case RELEASE -> meters.releases();
          case EXPIRED -> meters.expiries();
        };
    count.increment();
    if (result == Result.ACK || result == Result.NACK) {
      meters.time().record(ms, TimeUnit.MILLISECONDS);
    }
  }

  void close() {
    reader.cancelWait();
    tail.cancelWait();
    memory.close();
  }
}
