package io.flotilla.node.partition;

import io.flotilla.node.core.log.CompactionPlan;
import io.flotilla.node.core.log.CompactionRules;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.Compact;
import io.flotilla.task.TaskThread;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the partitions that this node leads, when compaction is due. It proposes one step at a
 * time, until nothing is left to do. Several partitions are compacted concurrently. Thread-safe.
 * After a leader change, the new leader resumes an unfinished compaction.
 */
final class Compactor {

  private static final Logger LOG = LoggerFactory.getLogger(Compactor.class);

  /**
   * Approximate bytes that one step reads. A step delays the partition's appends by a few
   * milliseconds.
   */
  private static final int STEP_BYTES = 256 << 10;

  private record Round(
      String topic, Partition partition, CompactionRules rules, long upTo, long nowMs) {
    Compact step() {
      return Compact.newBuilder()
          .setUpToOffset(upTo)
          .setTimeUnixMs(nowMs)
          .setTombstonesExpireUnixMs(nowMs + rules.tombstoneRetentionMs())
          .setBytesMax(STEP_BYTES)
          .build();
    }
  }

  private final Map<PartitionId, Round> running = new ConcurrentHashMap<>();
  private final Executor executor;
  private final CleanupLog log;

  /**
   * @param executor proposes the next step, because the apply thread must not be blocked
   */
  Compactor(TaskThread executor) {
    this.log = new CleanupLog("compaction ended", executor);
    this.executor = executor;
  }

  /** Starts a compaction round, unless one is running or it is not worthwhile. */
  void check(String topic, Partition partition, CompactionRules rules, long nowMs) {
    CompactionPlan plan = partition.cleanup().compactionPlan(rules, nowMs);
    Round round = new Round(topic, partition, rules, plan.upTo(), nowMs);
    if (plan.due() && running.putIfAbsent(partition.id(), round) == null) {
      LOG.debug("compaction begins partition={} to={}", partition.id(), plan.upTo());
      step(round, removed(partition));
    }
  }

  private static long removed(Partition partition) {
    return partition.state().getCompaction().getRemovedEvents();
  }

  private void step(Round round, long removedBefore) {
    var unused =
        round
            .partition
            .cleanup()
            .compact(round.step())
            .whenCompleteAsync(
                (more, fault) -> {
                  if (fault == null && more) {
                    step(round, removedBefore);
                    return;
                  }
                  running.remove(round.partition.id());
                  if (fault == null) {
                    log.add(
                        round.topic,
                        round.partition.id(),
                        removed(round.partition) - removedBefore);
                  } else {
                    LOG.info(
                        "compaction interrupted; will resume topic={} partition={} because={}",
                        round.topic,
                        round.partition.id().partition(),
                        fault.toString());
                  }
                },
                executor);
  }
}
