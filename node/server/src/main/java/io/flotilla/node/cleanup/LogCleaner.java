package io.flotilla.node.cleanup;

import io.flotilla.node.core.log.AbortedRanges;
import io.flotilla.node.core.log.CompactionRules;
import io.flotilla.node.core.log.RetentionLimits;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.NodeClock;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.TrustedTime;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.partition.PartitionSet;
import io.flotilla.proto.state.v1.BackupProgress;
import io.flotilla.proto.state.v1.EndBackup;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.RestoreJob;
import io.flotilla.proto.state.v1.StoredTopicSettings;
import io.flotilla.proto.state.v1.Trim;
import io.flotilla.task.TaskThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically applies retention and compaction to the partitions that this node leads. It decides
 * from the topic's current settings and the current time, and proposes a command. Raft then applies
 * the same change on every replica. Runs on one thread.
 */
public final class LogCleaner implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(LogCleaner.class);

  /** An append time that is further ahead of the clocks than this came from a wrong clock. */
  private static final long AHEAD_MS_MAX = 60_000;

  /** A partition that this node leads, and the rules for what it retains. */
  private record Led(
      String topic,
      Partition partition,
      List<Integer> nodes,
      RetentionLimits limits,
      @Nullable CompactionRules compaction,
      boolean tombstonesWait,
      long knownUntilMs,
      long heldAfterMs,
      int partitions) {}

  private final PartitionSet partitions;
  private final Supplier<MetadataImage> image;
  private final Supplier<StoredTopicSettings> defaults;
  private final TrustedTime time;
  private final Supplier<String> clusterId;
  private final Compactor compactor;
  private final TaskThread thread =
      new TaskThread("flotilla-cleanup", "retention check failed; retrying");
  private final CleanupLog trims = new CleanupLog("retention trimmed", thread);
  private final Set<PartitionId> trimming = ConcurrentHashMap.newKeySet();
  private volatile int failedPartitions;

  /**
   * @param defaults the values for settings that a topic does not set; every setting is present
   */
  public LogCleaner(
      PartitionSet partitions,
      Supplier<MetadataImage> image,
      Supplier<StoredTopicSettings> defaults,
      TrustedTime time,
      Supplier<String> clusterId) {
    this.clusterId = clusterId;
    this.partitions = partitions;
    this.image = image;
    this.defaults = defaults;
    this.time = time;
    this.compactor = new Compactor(thread, image);
  }

  public void start(NodeClock clock, Duration every) {
    clock.timers(thread).repeat(every, every, this::check);
  }

  /** Checks each partition that this node leads once. */
  public void check() {
    RuntimeException first = null;
    int failed = 0;
    for (Led one : led()) {
      try {
        clean(one);
      } catch (RuntimeException e) { // The others go on, or the disks would fill.
        first =
            first != null
                ? first
                : new IllegalStateException(
                    "in partition " + one.topic + "-" + one.partition.id().partition(), e);
        failed++;
      }
    }
    failedPartitions = failed;
    if (first != null) {
      throw first;
    }
  }

  /** In how many partitions the last check has failed. */
  public int failedPartitions() {
    return failedPartitions;
  }

  /** The bytes that compaction has not read yet, in the partitions where it is due. */
  public long compactionBacklogBytes() {
    return compactor.backlogBytes();
  }

  private void clean(Led one) {
    OptionalLong now = time.now(one.nodes);
    if (now.isEmpty()) {
      LOG.debug(
          "retention skipped: too few nodes reported their time partition={}", one.partition.id());
    }
    RetentionLimits limits =
        now.isPresent()
            ? one.limits
            : new RetentionLimits(RetentionLimits.UNLIMITED, one.limits.bytes());
    endBackup(one.partition);
    endRestore(one.partition);
    if (now.isPresent() && one.partition.gate().ofWrite() == null) {
      takeBack(one.topic, one.partition, now.getAsLong());
    }
    trim(one.topic, one.partition, limits, now.orElse(0));
    long heldBeforeMs = one.heldAfterMs < 0 ? 0 : now.orElse(0) - one.heldAfterMs;
    one.partition.deletionLimits().checkGrowth(heldBeforeMs, one.partitions);
    if (one.compaction == null) {
      compactor.cancel(one.partition.id());
    } else if (now.isPresent()) {
      long timeMs = Math.min(now.getAsLong(), one.knownUntilMs);
      long endMs = one.tombstonesWait ? one.partition.deletionLimits().expiryEnd(timeMs) : timeMs;
      compactor.check(one.topic, one.partition, one.compaction.expiringUntil(endMs), timeMs);
    }
  }

  private List<Led> led() {
    List<Led> led = new ArrayList<>();
    MetadataImage now = image.get();
    for (Partition partition : partitions.partitions()) {
      TopicInfo topic = now.topic(partition.id().topicId());
      RaftGroupInfo group = topic == null ? null : now.group(topic, partition.id().partition());
      if (topic != null && group != null && partition.leads()) {
        StoredTopicSettings settings = topic.settingsOver(defaults.get());
        boolean paused = settings.getRetentionPaused();
        RetentionLimits limits = // A standby takes its log starts from its source.
            topic.deletes() && !paused && !topic.isRestoring()
                ? new RetentionLimits(settings.getRetentionMs(), settings.getRetentionBytes())
                : RetentionLimits.NONE;
        long known = knownUntilMs(topic, now);
        CompactionRules compaction =
            topic.compacts() && !paused && known > 0 ? rules(settings) : null;
        boolean bounded = limits.bytes() >= 0 || topic.evicts() || topic.isRestoring();
        long held = bounded ? -1 : topic.heldAfterMs(settings);
        led.add(
            new Led(
                topic.name(),
                partition,
                group.nodeIds(),
                limits,
                compaction,
                !topic.settings().hasTombstoneRetentionMs(),
                known,
                held,
                topic.partitionCount()));
      }
    }
    return led;
  }

  /**
   * Up to when a topic's settings are known to hold; 0 = not known. A standby compacts as of that
   * time, because its source may have changed them since, to keep more.
   */
  private static long knownUntilMs(TopicInfo topic, MetadataImage image) {
    if (!topic.isRestoring()) {
      return Long.MAX_VALUE;
    }
    return image.backup().getRestoresList().stream()
        .filter(job -> job.getNumber() == topic.restoring().getRestore())
        .filter(job -> topic.restoring().getStopped().isEmpty())
        .mapToLong(RestoreJob::getReachedUnixMs)
        .findAny()
        .orElse(0);
  }

  /** After a stop, tombstones must no longer wait for segments. */
  private void endBackup(Partition partition) {
    MetadataImage now = image.get();
    BackupProgress progress = partition.state().getBackup();
    if (progress.hasCycle()
        && progress.getRun() <= now.backup().getRun()
        && !now.backsUp(clusterId.get())) {
      PartitionCommand end =
          partition
              .command()
              .setEndBackup(EndBackup.newBuilder().setRun(now.backup().getRun()))
              .build();
      partition.deletionLimits().pauseCompaction(false);
      var unused = partition.propose(end, ""); // The next check repeats a failed one.
    }
  }

  /** If a forced recovery has lost the end of a restore, readers wait. Any write ends it again. */
  private static void endRestore(Partition partition) {
    if (partition.cachedState().getImported().hasFirstUndecidedOffset()
        && partition.gate().ofWrite() == null) {
      var unused = partition.trim(0); // The next check repeats a failed one.
    }
  }

  private static CompactionRules rules(StoredTopicSettings settings) {
    return new CompactionRules(
        settings.getCompactionLagMinMs(),
        settings.getCompactionLagMaxMs(),
        settings.getCompactionDirtyPercent(),
        settings.getTombstoneRetentionMs());
  }

  /**
   * Resets the append time after a clock was ahead. Append times never decrease otherwise. All new
   * events would get that future time until it arrives, and none would expire by age. Does nothing
   * while this node's clock is ahead.
   */
  private void takeBack(String topic, Partition partition, long nowMs) {
    long ahead = partition.state().getLastAppendTimeUnixMs() - nowMs;
    if (ahead <= AHEAD_MS_MAX || time.here() - nowMs > AHEAD_MS_MAX) {
      return;
    }
    LOG.warn(
        "some events have append times in the future because a clock was ahead; new events get"
            + " correct times topic={} partition={} ahead={}",
        topic,
        partition.id().partition(),
        Duration.ofMillis(ahead));
    Trim.Builder reset =
        Trim.newBuilder().setUpToOffset(partition.logStartOffset()).setTimeUnixMs(nowMs);
    var unused =
        partition
            .propose(partition.command().setTrim(reset).build(), "")
            .whenComplete((outcome, fault) -> {
              if (fault != null) {
                LOG.debug(
                    "could not correct future append times partition={}", partition.id(), fault);
              }
            });
  }

  private void trim(String topic, Partition partition, RetentionLimits limits, long nowMs) {
    PartitionId id = partition.id();
    if (trimming.contains(id)) {
      return; // A second one would count the same events.
    }
    long logStart = partition.logStartOffset();
    long run = backupRun(partition);
    long point = partition.deletionLimits().retentionEnd(limits, nowMs, run);
    if (point <= logStart) {
      trimAbortedRanges(partition);
      return;
    }
    CompletableFuture<Long> trim = partition.deletionLimits().expire(point, limits, run);
    trimming.add(id);
    var unused =
        trim.whenComplete((trimmed, fault) -> {
          trimming.remove(id);
          if (fault == null) {
            trims.add(topic, id, trimmed - logStart);
            thread.execute(() -> trimAbortedRanges(partition));
          } else {
            LOG.debug("retention did not trim partition={}", id, fault);
          }
        });
  }

  /** The run of the backup that saves a partition; 0 = none does. */
  private long backupRun(Partition partition) {
    MetadataImage now = image.get();
    TopicInfo topic = now.topic(partition.id().topicId());
    return topic != null && topic.isBackedUp() && now.backsUp(clusterId.get())
        ? now.backup().getRun()
        : 0;
  }

  /** A trim deletes only some of the aborted ranges below it. Further ones delete the rest. */
  private void trimAbortedRanges(Partition partition) {
    if (AbortedRanges.needTrim(partition.cachedState())) {
      var unused =
          partition
              .trim(0)
              .thenRun(
                  () -> thread.execute(() -> trimAbortedRanges(partition))); // Else the next check.
    }
  }

  @Override
  public void close() {
    thread.close();
  }
}
