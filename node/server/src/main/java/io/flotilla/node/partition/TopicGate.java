package io.flotilla.node.partition;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.state.v1.BackupProgress;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps clients out of a topic while a restore fills it, and writers while it is backed up for its
 * deletion. A restored topic is closed from its creation on, so metadata that is out of date can
 * only keep them out longer. Thread-safe.
 */
public record TopicGate(int topicId, Supplier<MetadataImage> image) {

  /** The error for a publish, a trim or a use of committed offsets; null if they are allowed. */
  public @Nullable FlotillaException ofWrite() {
    MetadataImage now = image.get();
    TopicInfo topic = now.topic(topicId);
    if (topic == null && now.isGone(topicId)) { // Its partitions close a moment later.
      return FlotillaException.notLeader("the topic was deleted", null);
    }
    if (topic != null && now.isClosed(topicId)) { // The caller retries, since that may fail.
      return FlotillaException.notLeader("topic \"" + topic.name() + "\" is being deleted", null);
    }
    return topic != null && topic.isRestoring() ? topic.restoringError() : null;
  }

  /**
   * Likewise, for a leader whose metadata may not show yet what the last leader's did. A forced
   * recovery may lower the revision, but it also begins a new run of the backup.
   */
  @Nullable FlotillaException ofWrite(BackupProgress log) {
    MetadataImage now = image.get();
    return now.revision() < log.getClosedRevision() && now.backup().getRun() == log.getRun()
        ? FlotillaException.notLeader("the topic is being deleted", null)
        : ofWrite();
  }

  /** The error for an import; null if a restore fills the topic. */
  @Nullable FlotillaException ofImport() {
    TopicInfo topic = image.get().topic(topicId);
    if (topic == null) {
      return FlotillaException.notLeader("topic " + topicId + " is not known here", null);
    }
    return topic.isRestoring()
        ? null
        : FlotillaException.invalid("topic \"" + topic.name() + "\" is not being restored");
  }

  /** The error for a coordinator's command; null in the topic of the coordinators. */
  @Nullable FlotillaException ofCoordinator() {
    return image.get().isHidden(topicId)
        ? null
        : FlotillaException.notLeader("topic " + topicId + " has no coordinators", null);
  }

  /** The error for a read; null if it is allowed, as on a standby. */
  public @Nullable FlotillaException ofRead() {
    TopicInfo topic = image.get().topic(topicId);
    return topic != null && topic.isRestoring() && !topic.restoring().getReadable()
        ? topic.restoringError()
        : null;
  }

  /** Throws the error for a read. An offset beyond the present end may yet become valid. */
  public void requireReadable() {
    FlotillaException restoring = ofRead();
    if (restoring != null) {
      throw restoring;
    }
  }
}
