package io.flotilla.node.backup.save;

import io.flotilla.node.backup.format.BackupFolder;
import io.flotilla.node.backup.format.ManifestIndex;
import io.flotilla.node.backup.format.ObjectNames;
import io.flotilla.node.core.log.LogReader;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.Snapshot;
import io.flotilla.proto.state.v1.PointGroup;
import io.flotilla.proto.state.v1.Segment;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;

/**
 * Deletes the old objects of one Raft group, and looks for lost ones. It holds the names of the
 * group's segments in memory. Blocks. It needs no lock: a new segment belongs to the newest cycle,
 * which it never touches.
 */
public record GroupCollector(BackupFolder folder, Executor readers) {

  /**
   * Runs on the group's leader.
   *
   * @param oldest the group in the oldest kept point
   */
  public void run(PointGroup oldest, LeaderLog log, LostSegments lost) {
    log.commit(List.of());
    RaftGroupInfo group = log.image().group(oldest.getRaftGroup());
    if (group == null) {
      return;
    }
    Set<String> listed = findLost(folder, group, log, lost);
    // After a forced recovery, later points may list segments that the oldest one had dropped.
    if (group.recoveries() == oldest.getRecoveries()) {
      delete(oldest, listed);
    }
  }

  /** Reports the segments that the log lists and the bucket lacks. Returns the names of all. */
  public static Set<String> findLost(
      BackupFolder folder, RaftGroupInfo group, LeaderLog log, LostSegments lost) {
    Set<String> listed = new HashSet<>();
    visit(group, log, (id, one) -> listed.add(ObjectNames.segment(group.group(), id, one)));
    log.commit(List.of()); // The rows were those of the leader, and not of a replica that left.
    Set<String> missing = new HashSet<>(listed);
    if (!missing.isEmpty()) {
      folder.list(
          ObjectNames.group(group.group()),
          one -> !missing.remove(one.name()) || !missing.isEmpty());
    }
    if (!missing.isEmpty()) {
      lost.addManifest(); // Whatever deleted the segments may have deleted more.
      visit(
          group,
          log,
          (id, one) -> {
            if (missing.contains(ObjectNames.segment(group.group(), id, one))) {
              lost.add(id, one);
            }
          });
    }
    return listed;
  }

  private static void visit(
      RaftGroupInfo group, LeaderLog log, BiConsumer<PartitionId, Segment> each) {
    try (Snapshot snapshot = log.snapshot()) {
      for (PartitionId id : group.partitions()) {
        new LogReader(snapshot, id)
            .segments()
            .visit(
                0,
                one -> {
                  each.accept(id, one);
                  return true;
                });
      }
    }
  }

  /**
   * Deletes the cycles before that of the oldest kept point. Keeps their segments that it lists.
   *
   * @param listed further segments to keep
   */
  void delete(PointGroup oldest, Set<String> listed) {
    if (!oldest.hasManifest()) {
      return;
    }
    long number = oldest.getRaftGroup();
    ManifestIndex index = new ManifestIndex(folder, number, readers);
    index.read(oldest.getManifest());
    if (!index.damage().isEmpty()) {
      throw new FlotillaException(ErrorReason.ERROR_REASON_BACKUP_DAMAGED, index.damage().get(0));
    }
    Set<String> needed = new HashSet<>(listed);
    index
        .partitions()
        .forEach(
            (id, saved) ->
                saved.segments().forEach(one -> needed.add(ObjectNames.segment(number, id, one))));
    long cycle = oldest.getManifest().getCycle().getNumber();
    Collector.deleteBelow(folder, ObjectNames.group(number), cycle, name -> !needed.contains(name));
  }
}
