package io.flotilla.node.backup.save;

import io.flotilla.node.backup.format.BackupFolder;
import io.flotilla.node.model.Time;
import java.util.function.LongSupplier;

/**
 * The dependencies of the classes that write a backup, from its start to its stop.
 *
 * @param run identifies the time from a start of the backup to its stop
 * @param time the nodes' agreed time, and this node's monotonic clock
 * @param random makes names unique
 */
public record SaveContext(
    long run, BackupFolder folder, Uploads uploads, Time time, LongSupplier random) {

  SaveLimits limits() {
    return uploads.limits();
  }
}
