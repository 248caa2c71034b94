package io.flotilla.node;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.MetadataMachine;
import io.flotilla.node.router.MetadataImages;
import io.flotilla.node.store.Store;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of the metadata on this node. Its first image lets calls in, so images are held
 * back until every Raft group of an earlier run is open. Thread-safe.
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

  /** All groups are open: images are published from now on. */
  void start() {
    groupsOpen = true;
    publish(image());
  }

  void publish(MetadataImage image) {
    if (groupsOpen) {
      images.accept(image);
    }
  }
}
