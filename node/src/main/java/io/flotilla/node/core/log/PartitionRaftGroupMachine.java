package io.flotilla.node.core.log;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.flotilla.node.core.Applied;
import io.flotilla.node.core.StateMachine;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.Store;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.RaftGroupCommand;
import io.flotilla.proto.state.v1.RaftGroupOutcome;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The state machine of a Raft group that carries one or more partitions. Passes each command to the
 * log of its partition. Confined to the apply thread. A log is opened from the store on its first
 * command, and released when its partition is dropped. Payload bytes are not copied between the
 * entry and the row.
 */
public final class PartitionRaftGroupMachine implements StateMachine {

  /** If a dropped partition has at least this many bytes, its space is reclaimed immediately. */
  private static final long RECLAIM_BYTES_MIN = 1 << 20;

  private final long group;
  private final Store store;
  private final LogListener listener;
  private final SortedMap<PartitionId, EventLog> logs = new TreeMap<>();
  private final SortedSet<PartitionId> changed = new TreeSet<>();
  private final SortedSet<PartitionId> compacted = new TreeSet<>();

  /** The key prefixes of dropped partitions, and the size of their events in bytes. */
  private final Map<LogPlace, Long> dropped = new LinkedHashMap<>();

  public PartitionRaftGroupMachine(long group, Store store, LogListener listener) {
    this.group = group;
    this.store = store;
    this.listener = listener;
  }

  @Override
  public ByteString apply(Applied at, ByteString command, WriteBatch batch) {
    RaftGroupCommand entry = decode(at, command);
    RaftGroupOutcome.Builder outcome = RaftGroupOutcome.newBuilder();
    for (PartitionCommand partitionCommand : entry.getCommandsList()) {
      outcome.addOutcomes(apply(at, entry.getTimeUnixMs(), partitionCommand, batch));
    }
    return outcome.build().toByteString();
  }

  private AppendOutcome apply(Applied at, long timeMs, PartitionCommand command, WriteBatch batch) {
    PartitionId partition = PartitionId.of(command.getPartitionId());
    if (command.hasDrop()) {
      drop(partition, batch);
      return AppendOutcome.getDefaultInstance();
    }
    EventLog log = log(partition, batch);
    PartitionState before = log.state();
    AppendOutcome answer =
        switch (command.getCommandCase()) {
          case APPEND -> log.append(timeMs, command.getAppend(), batch);
          case TRIM -> log.trim(command.getTrim(), batch);
          case COMPACT -> {
            compacted.add(partition);
            yield log.compact(command.getCompact(), batch);
          }
          case COMMITTED_OFFSET -> log.offsetCommand(timeMs, command.getCommittedOffset(), batch);
          case DROP, COMMAND_NOT_SET ->
              throw new IllegalStateException(
                  "group " + group + " cannot apply " + at + ": its command is of a newer version");
        };
    if (log.state().getNextOffset() > before.getNextOffset()
        || log.state().getLogStartOffset() > before.getLogStartOffset()) {
      changed.add(partition);
    }
    return answer;
  }

  /** Drops a partition whose topic was deleted. */
  private void drop(PartitionId partition, WriteBatch batch) {
    long bytes = new LogReader(batch, partition).state().getStoredBytes();
    dropped.merge(LogPlace.of(batch, partition), bytes, Long::sum);
    CarriedPartitions.drop(group, partition, batch);
    logs.remove(partition);
    changed.remove(partition);
    compacted.remove(partition);
  }

  private RaftGroupCommand decode(Applied at, ByteString command) {
    CodedInputStream in = command.newCodedInput();
    in.enableAliasing(true);
    try {
      return RaftGroupCommand.parseFrom(in);
    } catch (IOException e) {
      throw new IllegalStateException("group " + group + " cannot read its command at " + at, e);
    }
  }

  /** Returns a partition's log. The partition's first command records that it is in this group. */
  private EventLog log(PartitionId partition, WriteBatch batch) {
    EventLog log = logs.get(partition);
    if (log == null) {
      log = EventLog.open(batch, partition);
      logs.put(partition, log);
      CarriedPartitions.add(group, partition, batch);
    }
    return log;
  }

  @Override
  public void makeVisible() {
    dropped.forEach(
        (place, bytes) -> {
          listener.dropped(place.partition());
          if (bytes > 0) {
            // Thousands of tiny partitions are not worth a compaction each.
            long worth = bytes < RECLAIM_BYTES_MIN ? bytes : Long.MAX_VALUE;
            store.reclaim(Table.EVENTS, place.from(), place.to(), worth);
          }
        });
    dropped.clear();
    for (PartitionId partition : compacted) {
      listener.compacted(partition);
      requireNonNull(logs.get(partition)).reclaim(store);
    }
    compacted.clear();
    for (PartitionId partition : changed) {
      EventLog log = requireNonNull(logs.get(partition));
      listener.appended(partition, log.takeAppended());
      listener.advanced(partition, log.state().getLogStartOffset(), log.state().getNextOffset());
      log.reclaim(store);
    }
    changed.clear();
  }
}
