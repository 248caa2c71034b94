package io.flotilla.node;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.MetadataMachine;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.router.MetadataImages;
import io.flotilla.node.router.MetadataObserver;
import io.flotilla.node.store.Store;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Opens the metadata on this node: its state machine on a voter, its copy on an observer. The first
 * image lets calls in, so images are held back until every Raft group of an earlier run is open.
 * Thread-safe.
 */
final class LocalMetadata {
  private final MetadataImages images;
  private volatile @Nullable MetadataMachine machine;
  private volatile boolean groupsOpen;

  LocalMetadata(MetadataImages images) {
    this.images = images;
  }

  /** Opens the machine: at the start, and again after a rebuild. */
  MetadataMachine open(Store store) {
    MetadataMachine opened = new MetadataMachine(store, this::publish);
    machine = opened;
    return opened;
  }

  /** The newest image, also while it is held back. After a recovery the machine may be behind. */
  MetadataImage image() {
    MetadataMachine opened = machine;
    MetadataImage published = images.get();
    return opened == null || opened.image().revision() < published.revision()
        ? published
        : opened.image();
  }

  /**
   * Opens the metadata's Raft group, unless this node observes it, and publishes images from then
   * on. Where the others went on from a single copy meanwhile, it joins with nothing: what it has
   * must not be served, not even for a moment.
   *
   * @param recoveries how often that has happened, as the others say
   */
  void start(RaftHost raft, MetadataObserver observer, NodeIdentity identity, int recoveries) {
    boolean open = raft.replica(RaftGroupIds.METADATA) != null;
    boolean observes = observer.isObserving();
    if ((open || !observes) && recoveries > raft.recoveries(RaftGroupIds.METADATA)) {
      raft.copies().joinRecovered(RaftGroupIds.METADATA, recoveries);
    } else if (!observes && (!open || isStillborn(raft, identity))) {
      // Without members it has no vote, and waits to be let in.
      raft.addGroup(RaftGroupIds.METADATA, identity.founder() ? identity.founders() : List.of());
    }
    observer.start(recoveries);
    groupsOpen = true;
    publish(image());
  }

  private static boolean isStillborn(RaftHost raft, NodeIdentity identity) {
    return identity.founder()
        && raft.recoveries(RaftGroupIds.METADATA) == 0
        && raft.isStillborn(RaftGroupIds.METADATA);
  }

  void publish(MetadataImage image) {
    if (groupsOpen) {
      images.accept(image);
    }
  }
}
