package io.flotilla.node.core.log;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.batch.BatchCodec;
import io.flotilla.node.core.Applied;
import io.flotilla.node.core.group.Groups;
import io.flotilla.node.core.machine.PartitionRaftGroupMachine;
import io.flotilla.node.model.LogBounds;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.MemoryStore;
import io.flotilla.node.store.Store;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.AppendBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.Drop;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.RaftGroupCommand;
import io.flotilla.proto.state.v1.RaftGroupOutcome;
import io.flotilla.proto.state.v1.Trim;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.EventBatch;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;

/**
 * A group's state machine on an in-memory store, driven like the adapter: apply, commit, publish.
 */
public final class Machine {

  public static final PartitionId P0 = new PartitionId(7, 0);
  public static final PartitionId P1 = new PartitionId(7, 1);

  final List<String> heard = new ArrayList<>();

  /** Records the rows that readers may get from memory, and when they are invalidated. */
  final List<String> announced = new ArrayList<>();

  public final Store store;
  private PartitionRaftGroupMachine machine;
  private long index;
  public long timeMs = 1_000_000;

  /** The size of the last entry's write. */
  public long writtenBytes;

  public Machine() {
    this(new MemoryStore());
  }

  public Machine(Store store) {
    this.store = store;
    this.machine = open();
  }

  private PartitionRaftGroupMachine open() {
    return new PartitionRaftGroupMachine(1000, store, new Hearing(), Groups.in(store));
  }

  /** Records the notifications to readers, as text. */
  private final class Hearing implements LogListener {
    @Override
    public void appended(PartitionId partition, List<byte[]> rows) {
      rows.forEach(
          row ->
              announced.add(partition + " +" + BatchRows.decode(partition, row).getBaseOffset()));
    }

    @Override
    public void compacted(PartitionId partition) {
      announced.add(partition + " compacted");
    }

    @Override
    public void advanced(PartitionId partition, LogBounds bounds) {
      heard.add(partition + " " + bounds.start() + ".." + bounds.end());
    }
  }

  /** Discards all in-memory state. */
  public void reopen() {
    machine = open();
  }

  /** The bytes of heap that this process uses after a garbage collection. */
  public static long liveHeap() {
    ManagementFactory.getMemoryMXBean().gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  public LogReader reader(PartitionId partition) {
    return new LogReader(store, partition);
  }

  public RaftGroupOutcome apply(RaftGroupCommand command) {
    try (WriteBatch batch = store.newBatch()) {
      ByteString outcome = machine.apply(new Applied(1, ++index), command.toByteString(), batch);
      writtenBytes = batch.bytes();
      store.commit(batch);
      machine.makeVisible();
      return RaftGroupOutcome.parseFrom(outcome);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  public AppendOutcome append(PartitionId partition, AppendBatch append) {
    return apply(command(timeMs, of(partition, append))).getOutcomes(0);
  }

  public AppendOutcome trim(PartitionId partition, long upTo) {
    return apply(command(timeMs, trimOf(partition, upTo))).getOutcomes(0);
  }

  public void drop(PartitionId partition) {
    apply(command(timeMs, dropOf(partition)));
  }

  public static PartitionCommand dropOf(PartitionId partition) {
    return PartitionCommand.newBuilder()
        .setPartitionId(partition.toLong())
        .setDrop(Drop.getDefaultInstance())
        .build();
  }

  /** Sets the time of the log back to the time of a majority of the clocks. */
  void takeBackTo(PartitionId partition, long nowMs) {
    PartitionCommand.Builder command = trimOf(partition, 0).toBuilder();
    command.getTrimBuilder().setTimeUnixMs(nowMs);
    apply(command(timeMs, command.build()));
  }

  public static PartitionCommand trimOf(PartitionId partition, long upTo) {
    return PartitionCommand.newBuilder()
        .setPartitionId(partition.toLong())
        .setTrim(Trim.newBuilder().setUpToOffset(upTo).setDeleteBeforeGap(true))
        .build();
  }

  public static RaftGroupCommand command(long timeMs, PartitionCommand... commands) {
    return RaftGroupCommand.newBuilder()
        .setTimeUnixMs(timeMs)
        .addAllCommands(List.of(commands))
        .build();
  }

  public static PartitionCommand of(PartitionId partition, AppendBatch append) {
    return PartitionCommand.newBuilder()
        .setPartitionId(partition.toLong())
        .setAppend(append)
        .build();
  }

  /** The given number of events from one producer. */
  public static AppendBatch sent(long producer, int epoch, int sequence, int events) {
    return AppendBatch.newBuilder()
        .setBatch(events(LongStream.range(0, events).toArray()))
        .setProducerId(producer)
        .setProducerEpoch(epoch)
        .setFirstSequence(sequence)
        .build();
  }

  /** Events without identity. */
  public static AppendBatch anonymous(EventBatch batch) {
    return AppendBatch.newBuilder().setBatch(batch).setFirstSequence(-1).build();
  }

  /** A batch whose producer has changed it before the checksum. */
  public static EventBatch withChecksum(EventBatch.Builder batch) {
    ByteBuffer header = ByteBuffer.allocate(20);
    header.putInt(batch.getCompressionValue()).putInt(batch.getEventCount());
    header.putInt(batch.getUncompressedBytes()).putLong(batch.getMaxTimestampUnixMs());
    CRC32C crc = new CRC32C();
    crc.update(header.flip());
    crc.update(batch.getPayload().toByteArray());
    return batch.setCrc32C((int) crc.getValue()).build();
  }

  /** A batch of events with these timestamps. */
  static EventBatch events(long... timestamps) {
    return BatchCodec.encode(
        LongStream.of(timestamps)
            .mapToObj(
                t ->
                    Event.newBuilder()
                        .setTimestampUnixMs(t)
                        .setValue(ByteString.copyFromUtf8("at " + t))
                        .build())
            .toList(),
        Compression.COMPRESSION_NONE);
  }
}
