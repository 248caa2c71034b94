package io.flotilla.console.page;

import io.flotilla.client.GroupDescription;
import io.flotilla.console.monitor.ClusterView;
import io.flotilla.sampler.GroupSample;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A consumer group in a list. Null fields are not known yet. */
record GroupRow(
    String name,
    String state,
    int members,
    @Nullable Long lagEvents,
    @Nullable Long lagMs,
    @Nullable Double consumed,
    @Nullable Boolean fallingBehind,
    @Nullable Long observedMs) {

  /** Highest lag first; groups with unknown lag last. */
  static final Comparator<GroupRow> WORST =
      Comparator.<GroupRow>comparingLong(row -> row.lagMs == null ? -1 : row.lagMs)
          .thenComparingLong(row -> row.lagEvents == null ? -1 : row.lagEvents)
          .reversed()
          .thenComparing(row -> row.name);

  static List<GroupRow> all(ClusterView view) {
    Map<String, GroupSample> samples = view.groups();
    return view.sample().groups().stream()
        .map(group -> of(group, samples.get(group.name())))
        .toList();
  }

  private static GroupRow of(GroupDescription group, @Nullable GroupSample sample) {
    return new GroupRow(
        group.name(),
        group.state().name().toLowerCase(Locale.ROOT),
        group.memberCount(),
        sample == null ? null : sample.lagEvents(),
        sample == null ? null : sample.lagMs(),
        sample == null ? null : sample.consumed(),
        sample == null ? null : sample.fallingBehind(),
        sample == null ? null : sample.atMs());
  }
}
