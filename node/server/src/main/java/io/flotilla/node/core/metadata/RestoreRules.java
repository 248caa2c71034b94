package io.flotilla.node.core.metadata;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.state.v1.BackupState;
import io.flotilla.proto.state.v1.RestoreJob;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.List;
import java.util.SortedMap;

/** When a restore may begin. It never overwrites a topic. Pure. */
public final class RestoreRules {

  private RestoreRules() {}

  /** Throws the reason why the restore cannot begin, if there is one. */
  public static void requireMayBegin(
      RestoreJob wanted, BackupState backup, SortedMap<String, TopicInfo> topics) {
    List<RestoreJob> active =
        backup.getRestoresList().stream().filter(job -> !job.getEnded()).toList();
    String name = wanted.getTopic();
    for (RestoreJob other : active) {
      if (name.isEmpty() || other.getTopic().isEmpty() || other.getTopic().equals(name)) {
        throw FlotillaException.invalid(
            other.getFollow()
                ? "this cluster is a standby: first run flotilla cluster promote"
                : ("restore-%1$d is in progress: wait for it, or run flotilla operation"
                        + " cancel restore-%1$d")
                    .formatted(other.getNumber()));
      }
    }
    if (active.size() >= MetadataLimits.RESTORES_MAX) {
      throw FlotillaException.invalid(active.size() + " restores are in progress: wait for one");
    }
    if (name.isEmpty() ? !topics.isEmpty() : topics.containsKey(name)) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_TOPIC_EXISTS,
          name.isEmpty()
              ? ("this cluster has topics, such as \"%s\", and a restore overwrites nothing. Use a"
                      + " new cluster, or restore single topics: flotilla topic restore"
                      + " NAME --from URL")
                  .formatted(topics.firstKey())
              : ("topic \"%s\" exists, and a restore overwrites nothing: give it another"
                      + " name with --as")
                  .formatted(name));
    }
  }
}
