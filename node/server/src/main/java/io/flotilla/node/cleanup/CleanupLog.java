package io.flotilla.node.cleanup;

import io.flotilla.node.model.PartitionId;
import io.flotilla.task.TaskThread;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the work of retention or compaction: one line for all partitions that finish together.
 * Thread-safe.
 */
final class CleanupLog {
  private static final Logger LOG = LoggerFactory.getLogger(CleanupLog.class);
  private static final Duration COLLECT = Duration.ofSeconds(2);
  private static final int NAMES_MAX = 10;

  private final String what;
  private final TaskThread thread;
  private final Map<String, Long> removedByTopic = new TreeMap<>();
  private final Set<PartitionId> partitions = new HashSet<>();

  CleanupLog(String what, TaskThread thread) {
    this.what = what;
    this.thread = thread;
  }

  synchronized void add(String topic, PartitionId partition, long removed) {
    LOG.debug("{} topic={} partition={} removed={}", what, topic, partition.partition(), removed);
    if (partitions.isEmpty()) {
      var unused = thread.after(COLLECT, () -> LOG.info(takeLine()));
    }
    partitions.add(partition);
    removedByTopic.merge(topic, removed, Long::sum);
  }

  /** Names the topics that lost most events. */
  private synchronized String takeLine() {
    String names =
        removedByTopic.entrySet().stream()
            .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
            .limit(NAMES_MAX)
            .map(Map.Entry::getKey)
            .collect(Collectors.joining(","));
    int more = removedByTopic.size() - NAMES_MAX;
    String line =
        "%s topics=%s%s partitions=%d removed=%d"
            .formatted(
                what,
                names,
                more > 0 ? " moreTopics=" + more : "",
                partitions.size(),
                removedByTopic.values().stream().mapToLong(Long::longValue).sum());
    removedByTopic.clear();
    partitions.clear();
    return line;
  }
}
