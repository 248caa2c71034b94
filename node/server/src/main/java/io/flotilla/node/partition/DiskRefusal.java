package io.flotilla.node.partition;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.disk.FullDisks;
import io.flotilla.node.model.FlotillaException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Tells why appends to a Raft group are rejected: a replica has a full disk. Stateless. */
final class DiskRefusal {
  private DiskRefusal() {}

  /** Null if they are allowed. Mentions the bucket if a topic's space depends on it. */
  static @Nullable FlotillaException of(
      long raftGroup, FullDisks disks, Supplier<MetadataImage> images) {
    if (disks.isEmpty()) {
      return null;
    }
    MetadataImage image = images.get();
    RaftGroupInfo group = image.groups().get(raftGroup);
    FlotillaException full = group == null ? null : disks.rejection(group.nodeIds());
    if (group == null
        || full == null
        || group.partitions().stream()
            .map(id -> image.topic(id.topicId()))
            .noneMatch(topic -> topic != null && topic.evicts())) {
      return full;
    }

    String hint =
        image.backup().getRunning()
            ? ". Tiered topics free space only while the bucket works: see flotilla backup status"
            : ". Tiered topics free no space, because the backup does not run";
    return new FlotillaException(
        full.reason(), full.getMessage() + hint, full.metadata(), null, null);
  }
}
