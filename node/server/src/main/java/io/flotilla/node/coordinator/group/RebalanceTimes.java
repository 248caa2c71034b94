package io.flotilla.node.coordinator.group;

import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.metrics.Latency;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Measures how long partitions take to move from one member to another, since they are not read
 * meanwhile. Confined to flotilla-coordinator.
 */
final class RebalanceTimes {

  private final Latency latency;
  private final Map<String, Long> since = new HashMap<>();

  RebalanceTimes(Latency latency) {
    this.latency = latency;
  }

  /** Updates the measurements of the consumer groups that changed. */
  void update(GrpcCoordinator coordinator, Collection<String> names) {
    for (String name : names) {
      GroupImage image = coordinator.groups().get(name);
      if (coordinator.leads() && image != null && image.isRebalancing()) {
        since.putIfAbsent(name, System.nanoTime());
        continue;
      }
      Long begin = since.remove(name);
      if (begin != null && coordinator.leads()) {
        latency.record(System.nanoTime() - begin, TimeUnit.NANOSECONDS);
      }
    }
  }
}
