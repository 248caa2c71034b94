package io.flotilla.node.config;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * How long inactive consumer groups are kept. Use the same value on each node. Keys {@code
 * groups.*}.
 *
 * @param offsetRetention A consumer group without members is deleted with its committed offsets
 *     after this time without a commit. Its offsets in one topic are deleted after this time
 *     without a reader of the topic. Offsets of topics that members read are never deleted. Default
 *     7 d. Raise it for groups that are stopped for longer: they would lose their offsets.
 */
public record GroupsConfig(Duration offsetRetention) {
  public static final Duration OFFSET_RETENTION_DEFAULT = Duration.ofDays(7);

  private static final Duration HUNDRED_YEARS = Duration.ofDays(36_525);

  public static GroupsConfig defaults() {
    return ConfigLoader.DEFAULTS.groups();
  }

  /** Returns all validation errors; empty if there are none. */
  public List<String> validate() {
    List<String> faults = new ArrayList<>();
    if (offsetRetention.compareTo(Duration.ofSeconds(1)) < 0
        || offsetRetention.compareTo(HUNDRED_YEARS) > 0) {
      faults.add("groups.offset-retention must be 1 s to 100 years");
    }
    return faults;
  }
}
