package io.flotilla.sampler;

import io.flotilla.client.GroupDescription;
import io.flotilla.client.GroupPartitionDescription;
import io.flotilla.client.GroupPartitionDescription.Progress;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A sample of a consumer group: its lag and rates at one moment. Immutable except for its history.
 *
 * @param group the full description
 * @param atMs the sample time, in milliseconds since 1970
 * @param nanos the sample time, by the monotonic clock
 * @param history its samples of the last hour
 */
public record GroupSample(GroupDescription group, long atMs, long nanos, History history) {

  /** Samples the group, and continues the history of the previous sample. */
  static GroupSample now(GroupDescription group, @Nullable GroupSample before) {
    History history = before == null ? new History() : before.history;
    GroupSample sample =
        new GroupSample(group, System.currentTimeMillis(), System.nanoTime(), history);
    history.add(new Point(sample.atMs, sample.published(), sample.consumed(), sample.lagMs(), 0));
    return sample;
  }

  private Stream<Progress> progress() {
    return group.partitions().stream()
        .map(GroupPartitionDescription::progress)
        .filter(Objects::nonNull);
  }

  public long lagEvents() {
    return progress().mapToLong(Progress::lagEvents).sum();
  }

  /** How long the oldest event of all partitions has been waiting. */
  public long lagMs() {
    return progress().mapToLong(each -> each.lag().toMillis()).max().orElse(0);
  }

  public double consumed() {
    return sum(Progress::consumedPerSecond);
  }

  public double published() {
    return sum(Progress::publishedPerSecond);
  }

  private double sum(ToDoubleFunction<Progress> rate) {
    return progress().mapToDouble(rate).filter(Double::isFinite).sum();
  }

  /** Whether some partition will not catch up at the recent rates. */
  public boolean fallingBehind() {
    return progress().anyMatch(Progress::fallingBehind);
  }

  /** The time until the lag is zero, in milliseconds; -1 if unknown, or never at these rates. */
  public long catchUpMs() {
    long longest = 0;
    for (Progress each : progress().filter(one -> one.lagEvents() > 0).toList()) {
      var within = each.catchUp();
      if (within == null) {
        return -1;
      }
      longest = Math.max(longest, within.toMillis());
    }
    return longest;
  }
}
