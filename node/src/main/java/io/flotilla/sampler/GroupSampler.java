package io.flotilla.sampler;

import io.flotilla.client.Admin;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.GroupDescription;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Samples the lag of consumer groups, a few at a time, those not sampled for longest first: each is
 * a call, and so the cost does not rise with their number. Thread-safe.
 */
public final class GroupSampler {

  private static final Logger LOG = LoggerFactory.getLogger(GroupSampler.class);

  /** After this time no further group is begun: one that does not answer is enough. */
  private static final long TIME_MAX_NANOS = 1_000_000_000L;

  private final int atOnce;
  private final int max;
  private final Map<String, GroupSample> samples = new ConcurrentHashMap<>();

  /** When each group was tried last, so that none that fails keeps the others waiting. */
  private final Map<String, Long> tried = new ConcurrentHashMap<>();

  private volatile List<GroupDescription> listed = List.of();

  /**
   * @param atOnce so many groups are sampled each time
   * @param max so many are sampled at all, the first that are listed
   */
  public GroupSampler(int atOnce, int max) {
    this.atOnce = atOnce;
    this.max = max;
  }

  /** Lists the groups anew, and forgets those that are gone. */
  public void list(Admin admin) {
    listed = List.copyOf(admin.listGroups());
    Set<String> names = listed.stream().map(GroupDescription::name).collect(Collectors.toSet());
    samples.keySet().retainAll(names);
    tried.keySet().retainAll(names);
  }

  /** Samples the next few groups; how many were tried. */
  public int sampleNext(Admin admin) {
    List<String> next =
        listed.stream()
            .limit(max)
            .map(GroupDescription::name)
            .sorted(Comparator.comparingLong(name -> tried.getOrDefault(name, 0L)))
            .limit(atOnce)
            .toList();
    long began = System.nanoTime();
    int count = 0;
    while (count < next.size() && System.nanoTime() - began < TIME_MAX_NANOS) {
      String name = next.get(count++);
      tried.put(name, System.currentTimeMillis());
      try {
        sample(admin, name, Duration.ZERO);
      } catch (FlotillaClientException e) {
        // Gone meanwhile, or its coordinator is between two leaders: the next time tries again.
        LOG.debug("could not sample a consumer group consumerGroup={}", name, e);
      }
    }
    return count;
  }

  /** A group, sampled now unless that was done just before. */
  public GroupSample sample(Admin admin, String name, Duration notOlder) {
    GroupSample known = samples.get(name);
    if (known != null && System.nanoTime() - known.nanos() < notOlder.toNanos()) {
      return known;
    }
    GroupSample sample = GroupSample.now(admin.describeGroup(name), known);
    if (samples.containsKey(name) || samples.size() < max) {
      samples.put(name, sample);
    }
    return sample;
  }

  /** All groups as last listed, without members and partitions. */
  public List<GroupDescription> listed() {
    return listed;
  }

  /** The last sample of a group; null: there is none yet. */
  public @Nullable GroupSample last(String name) {
    return samples.get(name);
  }

  /** The last sample of each group that has one, in no order. */
  public Collection<GroupSample> all() {
    return samples.values();
  }
}
