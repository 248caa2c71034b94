package io.flotilla.node.backup;

import io.flotilla.proto.internal.v1.GroupSaved;
import java.util.List;

/**
 * What the metadata leader knows of the backup, besides the metadata. Immutable.
 *
 * @param fromUnixMs the end of the oldest point; 0 = not known
 * @param toUnixMs all that was acknowledged before this time is restorable; 0 = not known
 * @param problem why the last round wrote no point, or events are not evicted; empty = no fault
 * @param behind the Raft groups that were behind in it
 * @param collectorProblem why old objects are not deleted; empty = they are
 * @param lostObjects in words
 * @param missedEvents deleted before their upload, during this leadership
 */
public record BackupStatus(
    long fromUnixMs,
    long toUnixMs,
    String problem,
    List<GroupSaved> behind,
    String collectorProblem,
    List<String> lostObjects,
    long missedEvents) {

  /** The status of a backup that does not run. */
  static BackupStatus stopped(String problem) {
    return new BackupStatus(0, 0, problem, List.of(), "", List.of(), 0);
  }
}
