package io.flotilla.node.simulation;

import com.google.protobuf.ByteString;
import io.flotilla.node.core.Applied;
import io.flotilla.node.core.StateMachine;
import io.flotilla.node.core.group.ConsumerGroupMachine;
import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.core.group.Groups;
import io.flotilla.node.core.log.CarriedPartitions;
import io.flotilla.node.core.log.KeyPrefix;
import io.flotilla.node.core.log.LogStaging;
import io.flotilla.node.core.machine.PartitionRaftGroupMachine;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.MetadataLimits;
import io.flotilla.node.core.metadata.MetadataMachine;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.raft.RebuildSteps;
import io.flotilla.node.raft.disk.AppliedRow;
import io.flotilla.node.raft.disk.RaftGroupRows;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.store.Store;
import io.flotilla.node.store.WriteBatch;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A node without a network: a store, the state machines of its groups, and the effects of a crash.
 * It hosts the groups that its own metadata assigns to it, as partition.PartitionSet does. Confined
 * to one thread.
 */
final class SimNode {

  private final int id;
  private final Build build;
  private final SortedMap<Long, Replica> replicas = new TreeMap<>();
  // The Raft logs. They are synced, so they survive a crash. Group → purged, received.
  private final Map<Long, long[]> logs = new TreeMap<>();
  private Disk disk;
  private MetadataImage image = MetadataImage.EMPTY;
  private Map<PartitionId, ConsumerGroupMachine> coordinators = new TreeMap<>();
  private boolean up = true;
  private boolean connected = true;

  SimNode(int id, Build build) {
    this.id = id;
    this.build = build;
    this.disk = build.disk(id);
    openAll();
  }

  int id() {
    return id;
  }

  Store store() {
    return disk.store();
  }

  MetadataImage image() {
    return image;
  }

  /** The consumer groups as the coordinators' replicas here show them. */
  Map<String, GroupImage> groups() {
    Map<String, GroupImage> all = new TreeMap<>();
    coordinators.values().forEach(machine -> all.putAll(machine.images()));
    return all;
  }

  boolean isUp() {
    return up;
  }

  boolean isReached() {
    return up && connected;
  }

  void connect(boolean on) {
    connected = on;
  }

  SortedMap<Long, Replica> replicas() {
    return replicas;
  }

  @Nullable Replica replica(long group) {
    return replicas.get(group);
  }

  void close() {
    disk.close();
  }

  void crash() {
    up = false;
    keepLogs();
    replicas.clear();
    coordinators.clear();
    build.crashing(store());
    disk.crash();
    build.crashed(store());
  }

  private void keepLogs() {
    for (Replica replica : replicas.values()) {
      logs.put(replica.group, new long[] {replica.purged(), replica.received()});
    }
  }

  void start() {
    up = true;
    LogStaging.dropLeftovers(store());
    openAll();
  }

  /** A new disk. */
  void wipe() {
    replicas.clear();
    coordinators.clear();
    logs.clear();
    disk.close();
    disk = build.disk(id);
    up = true;
    openAll();
  }

  private void openAll() {
    coordinators = new TreeMap<>();
    open(RaftGroupIds.METADATA);
    reconcile();
  }

  /** Opens a group on what the store and its log hold. */
  void open(long group) {
    Replica replica = new Replica(group, store(), AppliedRow.of(store(), group));
    long[] log = logs.get(group);
    if (log != null) {
      replica.log(log[0], log[1]);
    }
    replicas.put(group, replica);
    replica.machine(build.machine(id, group, store(), real(group, replica)));
  }

  private StateMachine real(long group, Replica replica) {
    if (group == RaftGroupIds.METADATA) {
      MetadataMachine machine = new MetadataMachine(store(), this::heard);
      image = machine.image();
      return machine;
    }
    if (group == SimMember.COORDINATOR) {
      coordinators.clear();
    }
    return new PartitionRaftGroupMachine(group, store(), replica, Groups.in(store(), coordinators));
  }

  private void heard(MetadataImage next) {
    Invariant.M4.holds(
        next.revision() > image.revision(),
        "node %d goes from revision %d to %d",
        id,
        image.revision(),
        next.revision());
    image = next;
  }

  /** Opens the groups that the metadata assigns to this node, and closes removed ones. */
  void reconcile() {
    for (long group : List.copyOf(replicas.keySet())) {
      boolean given = group >= MetadataLimits.FIRST_GROUP && group < image.nextGroup();
      if (given && !isThere(group)) {
        replicas.remove(group);
        logs.remove(group);
      }
    }
    for (long group : CarriedPartitions.all(store()).keySet()) {
      if (!replicas.containsKey(group) && group < image.nextGroup() && !isThere(group)) {
        try (WriteBatch batch = store().newBatch()) {
          RaftGroupRows.drop(group, batch);
          store().commit(batch);
        }
      }
    }
    for (long group : image.groups().keySet()) {
      if (!replicas.containsKey(group)) {
        open(group);
      }
    }
  }

  private boolean isThere(long group) {
    return image.groups().containsKey(group);
  }

  /** Applies an entry as raft.StateMachineAdapter does: one atomic write, then readers see it. */
  ByteString apply(Replica replica, Applied at, ByteString command) {
    ByteString outcome;
    replica.events.beforeApply();
    try (WriteBatch batch = store().newBatch()) {
      outcome = replica.machine().apply(at, command, batch);
      RebuildSteps.applied(batch, replica.group, at);
      store().commit(batch);
    }
    replica.applied(at);
    replica.machine().makeVisible();
    return outcome;
  }

  /** A sum over all rows of a group. */
  long sum(Replica replica) {
    if (replica.group == RaftGroupIds.METADATA) {
      return disk.sum(RowSums.METADATA);
    }
    long sum = disk.sum(replica.group);
    for (PartitionId partition : CarriedPartitions.by(replica.group, store())) {
      KeyPrefix prefix = KeyPrefix.of(store(), partition);
      long events = prefix.events() == prefix.number() ? 0 : disk.sum(prefix.events());
      sum = RowSums.mix(sum, disk.sum(prefix.number()) + events);
    }
    return sum;
  }

  /**
   * After a rebuild, the group's log starts after the rows, unless it already extends past them.
   */
  void reopen(long group, Applied at, long logEnd) {
    logs.put(group, new long[] {at.index(), logEnd});
    open(group);
    if (group == RaftGroupIds.METADATA) {
      reconcile();
    }
  }

  /** Flushes, and purges each log that has enough to be purged. */
  void flush(int purgeEvery) {
    store().flush();
    for (Replica replica : replicas.values()) {
      if (replica.applied().index() - replica.purged() >= purgeEvery) {
        replica.purged(replica.applied().index());
      }
    }
  }
}
