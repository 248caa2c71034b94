package io.flotilla.node.core.metadata;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.MetadataCounters;
import io.flotilla.proto.state.v1.ProducerKey;
import io.flotilla.proto.state.v1.RaftGroupRecovery;
import io.flotilla.proto.state.v1.RaftGroupState;
import io.flotilla.proto.state.v1.RecoverRaftGroups;
import java.util.ArrayList;
import java.util.List;

/**
 * Applies commands that recover Raft groups that lost their majority. Each group continues from one
 * surviving replica. Confined to the apply thread.
 */
record RecoveryCommands(MetadataState state) {

  /** Exceeds the group numbers allocated in the short time that a replica may lag. */
  private static final long GROUPS_MAX = 100_000;

  /** The same margin for revisions, topic ids and producer ids, which increase faster. */
  private static final long IDS_MAX = 1_000_000;

  /** The same margin for node ids. */
  private static final int NODE_IDS_MAX = 9;

  /** A new history skips at most this fraction of the unused topic ids: 262,143 at first. */
  private static final int TOPIC_SKIP_DIVISOR = 8_192;

  /** A node that has missed this many recoveries counts as recovered separately. */
  private static final int RECOVERY_TIMES_MAX = 32;

  void recover(RecoverRaftGroups command, long timeMs, WriteBatch batch) {
    command.getRaftGroupsList().forEach(this::check);
    boolean changed = false;
    for (RaftGroupRecovery recovery : command.getRaftGroupsList()) {
      RaftGroupInfo group = state.groups().get(recovery.getRaftGroup());
      if (group != null && group.recoveries() < recovery.getRecoveries()) {
        state.putGroup(row(group, recovery), group.partitions(), batch);
        changed = true;
      }
    }
    if (changed) {
      addRecoveryTime(timeMs, batch);
      state.raiseRevision(batch);
    }
  }

  private void addRecoveryTime(long timeMs, WriteBatch batch) {
    List<Long> times = new ArrayList<>(state.counters().getRecoveryTimesList());
    times.removeIf(time -> time == timeMs); // One command may recover the metadata and groups.
    times.add(timeMs);
    if (times.size() > RECOVERY_TIMES_MAX) {
      times.remove(0);
    }
    state.setCounters(
        state.counters().toBuilder().clearRecoveryTimes().addAllRecoveryTimes(times).build(),
        batch);
  }

  private void check(RaftGroupRecovery recovery) {
    RaftGroupInfo group = state.groups().get(recovery.getRaftGroup());
    String peer = recovery.getPeer();
    boolean registered = state.nodes().values().stream().anyMatch(n -> n.peerId().equals(peer));
    if (group != null && !group.isPlacedOn(peer) && !registered) {
      throw FlotillaException.invalid(
          "group "
              + group.group()
              + " has the members "
              + group.peers()
              + ", and "
              + peer
              + " is neither one of them nor a registered node");
    }
  }

  /**
   * Builds a recovered group's row: no known leader, and the surviving replica as preferred leader.
   * Recovered metadata may be older than the move that gave a node its replica. That node then
   * replaces the last member.
   */
  private static RaftGroupState row(RaftGroupInfo group, RaftGroupRecovery recovery) {
    String peer = recovery.getPeer();
    boolean arriving = group.target().contains(peer) && !group.peers().contains(peer);
    List<String> members = arriving ? group.target() : group.peers();
    List<String> others =
        members.stream()
            .filter(each -> RaftGroupInfo.nodeId(each) != RaftGroupInfo.nodeId(peer))
            .limit(members.size() - 1)
            .toList();
    return RaftGroupState.newBuilder()
        .setRaftGroup(group.group())
        .addPeers(peer)
        .addAllPeers(others)
        .addFounders(peer)
        .setRecoveries(recovery.getRecoveries())
        .setExclusive(group.exclusive())
        .build();
  }

  /**
   * Advances the id counters after the metadata itself was recovered from one replica. Ids
   * allocated after that replica's last entry may still be in use, and must not be reused.
   *
   * @param recoveries how often the metadata has been recovered so far
   */
  void skip(int recoveries, long timeMs, WriteBatch batch) {
    MetadataCounters now = state.counters();
    if (recoveries <= now.getRecoveries()) {
      return;
    }
    state.setCounters(
        now.toBuilder()
            .setNextTopicId(now.getNextTopicId() + IDS_MAX)
            .setNextRaftGroup(now.getNextRaftGroup() + GROUPS_MAX)
            .setNextProducerSerial(now.getNextProducerSerial() + IDS_MAX)
            .setRevision(now.getRevision() + IDS_MAX)
            .setLastNodeId(now.getLastNodeId() + NODE_IDS_MAX)
            .setRecoveries(recoveries)
            .setRecoveredUnixMs(timeMs)
            .build(),
        batch);
    addRecoveryTime(timeMs, batch);
    state.retireProducerSerials(batch);
    List.copyOf(state.groups().values()).forEach(group -> doubtMembers(group, batch));
    if (state.backup().getRunning()) { // The lost entries may have stopped this run.
      state.putBackup(BackupCommands.nextRun(state.backup(), timeMs), batch);
    }
  }

  /**
   * The group may have moved in the lost part of the metadata. A target makes its leader report the
   * members. A founder that has left must not bootstrap the log a second time. The group may also
   * have been closed, so its leader must report again.
   */
  private void doubtMembers(RaftGroupInfo group, WriteBatch batch) {
    if (group.recoveries() == 0 && group.membersIndex() == 0 && group.leaderTerm() != 0) {
      state.putMoved(group, group.peers(), group.wanted(), -1, batch);
    } else {
      state.putTarget(group, group.wanted(), batch);
    }
    state.forgetLeader(group.group(), group.leaderTerm(), batch);
  }

  /**
   * Runs before a command that gives out ids. A cluster cannot know that it was restored from
   * snapshots, and its counters went back. But its leader then is another process. So each leader's
   * process gives out ids that differ from those of any other history.
   */
  void changeProducerKey(MetadataCommand command, WriteBatch batch) {
    MetadataCounters now = state.counters();
    long serial = now.getNextProducerSerial();
    if (command.getProducerKey() == state.producers().key(serial)) {
      return;
    }
    List<ProducerKey> keys = new ArrayList<>(now.getProducerKeysList());
    keys.removeIf(unused -> unused.getFirstSerial() == serial);
    keys.add(
        ProducerKey.newBuilder().setFirstSerial(serial).setKey(command.getProducerKey()).build());
    if (keys.size() > MetadataLimits.PRODUCER_KEYS_MAX) {
      keys.remove(0);
    }
    long skipMax = Math.max(0, Integer.MAX_VALUE - now.getNextTopicId()) / TOPIC_SKIP_DIVISOR;
    long skipped = Integer.toUnsignedLong(command.getTopicSkip()) % (skipMax + 1);
    state.setCounters(
        now.toBuilder()
            .clearProducerKeys()
            .addAllProducerKeys(keys)
            .setNextTopicId(now.getNextTopicId() + skipped)
            .build(),
        batch);
    state.retireProducerSerials(batch);
    state.raiseRevision(batch);
  }
}
