package io.flotilla.node.backup.save;

import com.google.common.hash.Hashing;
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
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * Deletes the old objects of one Raft group, and looks for lost ones. It takes about 200 bytes of
 * heap for each segment that has left its log during the window, and 16 for each other one. Blocks.
 * It needs no lock: a new segment belongs to the newest cycle, which it never touches.
 */
public record GroupCollector(BackupFolder folder, Executor readers) {

  /**
   * Runs on the group's leader.
   *
   * @param oldest the group in the oldest kept point
   */
  public void run(PointGroup oldest, LeaderLog log, BucketChecks checks) {
    log.commit(List.of());
    RaftGroupInfo group = log.image().group(oldest.getRaftGroup());
    if (group == null) {
      return;
    }
    checks.lookForAll();
    LongStream.Builder listed = LongStream.builder();
    visit(group, log, (id, one) -> listed.add(hash(ObjectNames.segment(group.group(), id, one))));
    log.commit(List.of()); // The rows were those of the leader, and not of a replica that left.
    delete(oldest, group.recoveries(), listed);
  }

  /** Millions of names would fill the heap. A collision only keeps an object for longer. */
  static long hash(String name) {
    return Hashing.farmHashFingerprint64().hashUnencodedChars(name).asLong();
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
   * @param recoveries the Raft group's forced recoveries until now
   * @param listed the hashes of further segments to keep
   */
  void delete(PointGroup oldest, int recoveries, LongStream.Builder listed) {
    // After a forced recovery, later points may list segments that the oldest one had dropped.
    if (!oldest.hasManifest() || recoveries != oldest.getRecoveries()) {
      return;
    }
    long number = oldest.getRaftGroup();
    long[] kept = listed.build().sorted().toArray();
    Predicate<String> isListed = name -> Arrays.binarySearch(kept, hash(name)) >= 0;
    ManifestIndex index = new ManifestIndex(folder, number, readers);
    index.omit((id, one) -> isListed.test(ObjectNames.segment(number, id, one)));
    index.read(oldest.getManifest());
    if (!index.damage().isEmpty()) {
      throw new FlotillaException(ErrorReason.ERROR_REASON_BACKUP_DAMAGED, index.damage().get(0));
    }

    LongStream.Builder needed = LongStream.builder();
    index
        .partitions()
        .forEach(
            (id, saved) ->
                saved
                    .segments()
                    .forEach(one -> needed.add(hash(ObjectNames.segment(number, id, one)))));
    long[] older = needed.build().sorted().toArray();
    long cycle = oldest.getManifest().getCycle().getNumber();
    Collector.deleteBelow(
        folder,
        ObjectNames.group(number),
        cycle,
        name -> !isListed.test(name) && Arrays.binarySearch(older, hash(name)) < 0);
  }
}
