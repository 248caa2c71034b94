package io.flotilla.node.router;

import io.flotilla.node.config.TopicConfig;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns when nodes are configured to keep events for different times. Leaders remove events by
 * their own configuration, so a change of leader would remove more. Safe for use by several
 * threads.
 */
final class RetentionCheck {

  private static final Logger LOG = LoggerFactory.getLogger(RetentionCheck.class);

  private final String own;
  private final Map<Integer, String> others = new ConcurrentHashMap<>();

  RetentionCheck(TopicConfig topics) {
    own =
        "topics.retention-time=%s topics.retention-bytes=%d"
            .formatted(topics.retentionTime(), topics.retentionBytes());
  }

  /** What this node's configuration keeps, as it tells the others. */
  String own() {
    return own;
  }

  /** Compares what another node keeps, and warns once for each difference; empty = not said. */
  void heard(int nodeId, String other) {
    @Nullable String before = others.put(nodeId, other.isEmpty() ? own : other);
    if (!other.isEmpty() && !other.equals(own) && !other.equals(before)) {
      LOG.warn(
          "node {} has {}, this one {}: retention depends on which node leads; use the "
              + "same value on all",
          nodeId,
          other,
          own);
    }
  }
}
