package io.flotilla.node;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.disk.DiskBudget;
import io.flotilla.node.disk.DiskStatus;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.raft.group.RaftListener;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Notifies a node's components when its Raft roles change. Runs on Raft's threads. */
record RoleChanges(FlotillaNode node) implements RaftListener {
  private static final Logger LOG = LoggerFactory.getLogger(FlotillaNode.class);

  @Override
  public void leaderReady(long group, long term) {
    LOG.info("became leader raftGroup={} term={}", group, term);
    node.leaderChanges.taken();
    node.reports.rolesChanged();
    node.coordinators.rolesChanged();
  }

  @Override
  public void leaderChanged(long group) {
    LOG.debug("leader changed raftGroup={}", group);
    node.leaderChanges.changed(group);
    node.coordinators.rolesChanged();
  }

  @Override
  public void rebuilding(long group) {
    node.partitions.suspend(group);
  }

  @Override
  public void rebuilt(long group) {
    if (group == RaftGroupIds.METADATA) {
      node.metadata.publish(node.metadata.image());
    }
    node.partitions.resume(group);
  }

  @Override
  public long votesFrom(long group) {
    RaftGroupInfo info = node.metadata.image().group(group);
    long placed = info == null ? -1 : info.votesFrom(node.identity.self().peerId());
    return group == RaftGroupIds.METADATA ? node.observer.votesFrom() : placed;
  }

  @Override
  public List<String> wantedMembers(long group) {
    MetadataImage image = node.metadata.image();
    if (group == RaftGroupIds.METADATA) {
      return image.voters().stream().map(NodeInfo::peerId).toList();
    }
    RaftGroupInfo info = image.group(group);
    return info == null ? List.of() : info.wanted();
  }

  @Override
  public DiskStatus disk() {
    return node.diskGuard.status();
  }

  @Override
  public DiskBudget diskBudget() {
    return node.diskGuard.budget();
  }

  @Override
  public void fatal(String what, Throwable cause) {
    node.fatal.accept(what, cause);
  }

  @Override
  public void diverged(long group) {
    node.partitions.closeStopped();
    node.coordinators.rolesChanged();
    node.lost.diverged(group);
  }

  @Override
  public void discarding(long group) {
    node.lost.setAside(group);
  }
}
