package io.flotilla.node.core.metadata;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.MetadataCounters;
import io.flotilla.proto.state.v1.RaftGroupRecovery;
import io.flotilla.proto.state.v1.RaftGroupState;
import io.flotilla.proto.state.v1.RecoverRaftGroups;
import java.util.List;

/**
 * Applies commands that recover Raft groups that lost their majority. Each group continues from one
 * surviving replica. Confined to the apply thread.
 */
record RecoveryCommands(MetadataState state) {

  /** Exceeds the topic ids or group numbers allocated in the short time that a replica may lag. */
  private static final long TOPICS_AND_GROUPS_MAX = 100_000;

  /** The same margin for revisions and producer ids, which increase faster. */
  private static final long REVISIONS_AND_PRODUCERS_MAX = 1_000_000;

  /** The same margin for node ids. */
  private static final int NODE_IDS_MAX = 9;

  void recover(RecoverRaftGroups command, WriteBatch batch) {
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
      state.raiseRevision(batch);
    }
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
  void skip(int recoveries, WriteBatch batch) {
    MetadataCounters now = state.counters();
    if (recoveries <= now.getRecoveries()) {
      return;
    }
    state.setCounters(
        now.toBuilder()
            .setNextTopicId(now.getNextTopicId() + TOPICS_AND_GROUPS_MAX)
            .setNextRaftGroup(now.getNextRaftGroup() + TOPICS_AND_GROUPS_MAX)
            .setNextProducerId(now.getNextProducerId() + REVISIONS_AND_PRODUCERS_MAX)
            .setRevision(now.getRevision() + REVISIONS_AND_PRODUCERS_MAX)
            .setLastNodeId(now.getLastNodeId() + NODE_IDS_MAX)
            .setRecoveries(recoveries)
            .build(),
        batch);
  }
}
