package io.flotilla.client;

import io.flotilla.client.internal.common.Arguments;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Options of a consumer group's member. Immutable.
 *
 * @param group the group's name; the group is created when its first member joins
 * @param topics names of topics, or patterns in which {@code *} stands for any characters
 * @param from where to begin in partitions for which the group has no committed offset: earliest,
 *     latest or a time. Latest is the end when {@code join} was called, by this machine's clock, or
 *     when the group first subscribed to the topic, if that is earlier
 * @param instanceId identifies this member across restarts; empty: none
 * @param sessionTimeout how long the membership lasts after a connection is lost; zero: the
 *     cluster's default, which is 1.5 s, or 45 s with an instance id
 * @param revokeTimeout how long the member may keep a revoked partition to finish processing
 *     delivered events, counted from its last commit. After that, another member processes them
 *     again. Zero: no limit
 * @param maxPollInterval the longest time between two polls, or in one call of a handler; default 5
 *     minutes. The member then logs a warning and leaves the group, until it polls again. Its polls
 *     then return half as many events, until it is faster
 * @param closeTimeout how long {@code close} waits for another thread that is processing events;
 *     default 30 s
 * @param assignor how partitions are assigned
 * @param rack this member's rack, for {@link Assignor#RACK_AWARE}; empty: not set
 * @param clientId a name that is shown in group descriptions
 * @param bufferBytes bytes of batches that are prefetched, over all partitions; default 4 MiB. A
 *     larger batch is still delivered
 * @param commitOnNextPoll each poll commits what the previous one returned
 * @param listener is notified when partitions are assigned, revoked or lost
 */
public record GroupOptions(
    String group,
    List<String> topics,
    StartPosition from,
    String instanceId,
    Duration sessionTimeout,
    Duration revokeTimeout,
    Duration maxPollInterval,
    Duration closeTimeout,
    Assignor assignor,
    String rack,
    String clientId,
    long bufferBytes,
    boolean commitOnNextPoll,
    GroupListener listener) {

  /** A listener that ignores all notifications. */
  public static final GroupListener NO_LISTENER = new GroupListener() {};

  public GroupOptions {
    Arguments.notNull("group", group);
    Arguments.notNull("topics", topics);
    Arguments.notNull("from", from);
    Arguments.notNull("instanceId", instanceId);
    Arguments.notNull("assignor", assignor);
    Arguments.notNull("rack", rack);
    Arguments.notNull("clientId", clientId);
    Arguments.notNull("listener", listener);
    timeout("sessionTimeout", sessionTimeout);
    timeout("revokeTimeout", revokeTimeout);
    Arguments.duration("maxPollInterval", maxPollInterval, Duration.ofMillis(100));
    Arguments.duration("closeTimeout", closeTimeout, Duration.ZERO);
    topics = List.copyOf(topics);
    if (group.isEmpty()) {
      throw new IllegalArgumentException("a group is needed");
    }
    if (topics.isEmpty() || topics.contains("")) {
      throw new IllegalArgumentException("topics are needed, by name or by pattern");
    }
    if (from instanceof StartPosition.AtOffset) {
      throw new IllegalArgumentException(
          "a group begins at the earliest or latest event or at a time, not at an offset");
    }
    Arguments.range("bufferBytes", bufferBytes, 1, SubscribeOptions.BUFFER_BYTES_MAX);
  }

  private static void timeout(String name, Duration timeout) {
    Arguments.notNull(name, timeout);
    if (!timeout.isZero()) {
      Arguments.duration(name, timeout, Duration.ofMillis(1));
    }
  }

  public static Builder builder() {
    return new Builder();
  }

  /** Builds options; group, topics and from are required. */
  public static final class Builder {
    private String group = "";
    private List<String> topics = List.of();
    private @Nullable StartPosition from;
    private String instanceId = "";
    private Duration sessionTimeout = Duration.ZERO;
    private Duration revokeTimeout = Duration.ZERO;
    private Duration maxPollInterval = Duration.ofMinutes(5);
    private Duration closeTimeout = Duration.ofSeconds(30);
    private Assignor assignor = Assignor.STICKY;
    private String rack = "";
    private String clientId = "";
    private long bufferBytes = 4L << 20;
    private boolean commitOnNextPoll;
    private GroupListener listener = NO_LISTENER;

    private Builder() {}

    public Builder group(String name) {
      this.group = name;
      return this;
    }

    public Builder topics(String... namesOrPatterns) {
      return topics(List.of(namesOrPatterns));
    }

    public Builder topics(List<String> namesOrPatterns) {
      this.topics = namesOrPatterns;
      return this;
    }

    public Builder from(StartPosition position) {
      this.from = position;
      return this;
    }

    public Builder instanceId(String id) {
      this.instanceId = id;
      return this;
    }

    public Builder sessionTimeout(Duration timeout) {
      this.sessionTimeout = timeout;
      return this;
    }

    public Builder revokeTimeout(Duration timeout) {
      this.revokeTimeout = timeout;
      return this;
    }

    public Builder maxPollInterval(Duration interval) {
      this.maxPollInterval = interval;
      return this;
    }

    public Builder closeTimeout(Duration timeout) {
      this.closeTimeout = timeout;
      return this;
    }

    public Builder assignor(Assignor wanted) {
      this.assignor = wanted;
      return this;
    }

    public Builder rack(String name) {
      this.rack = name;
      return this;
    }

    public Builder clientId(String name) {
      this.clientId = name;
      return this;
    }

    public Builder bufferBytes(long bytes) {
      this.bufferBytes = bytes;
      return this;
    }

    public Builder commitOnNextPoll(boolean commit) {
      this.commitOnNextPoll = commit;
      return this;
    }

    public Builder listener(GroupListener groupListener) {
      this.listener = groupListener;
      return this;
    }

    public GroupOptions build() {
      if (from == null) {
        throw new IllegalArgumentException(
            "set the start position of a new group: from(StartPosition.earliest())");
      }
      return new GroupOptions(
          group,
          topics,
          from,
          instanceId,
          sessionTimeout,
          revokeTimeout,
          maxPollInterval,
          closeTimeout,
          assignor,
          rack,
          clientId,
          bufferBytes,
          commitOnNextPoll,
          listener);
    }
  }
}
