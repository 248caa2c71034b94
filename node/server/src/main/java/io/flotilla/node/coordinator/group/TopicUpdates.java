package io.flotilla.node.coordinator.group;

import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.model.Time;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupOutcome;
import io.flotilla.proto.state.v1.GroupTopic;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.state.v1.UpdateTopics;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells a coordinator's consumer groups about new, changed and deleted topics. One new topic may
 * concern thousands of groups, so each user has limits. Its other groups wait for a later round.
 * Confined to flotilla-coordinator.
 */
final class TopicUpdates {
  private static final Logger LOG = LoggerFactory.getLogger(TopicUpdates.class);

  /** The time that one user's groups get in a round. */
  private static final long NANOS_MAX = 200_000_000;

  /** The size of one user's commands in flight. */
  private static final long BYTES_MAX = 1 << 20;

  private static final long COMMAND_BYTES = 1 << 10;

  /** The size of the topics in one command. It fits the smallest {@code raft.entry-bytes-max}. */
  private static final long TOPICS_BYTES_MAX = 56 << 10;

  private record Pending(long owner, long bytes) {}

  private final int number;
  private final Subscriptions subscriptions;
  private final Time time;
  private final Function<ConsumerGroupCommand, CompletableFuture<ConsumerGroupOutcome>> log;
  private final Map<String, Pending> pending = new HashMap<>(); // by consumer group

  TopicUpdates(
      int number,
      Subscriptions subscriptions,
      Time time,
      Function<ConsumerGroupCommand, CompletableFuture<ConsumerGroupOutcome>> log) {
    this.number = number;
    this.subscriptions = subscriptions;
    this.time = time;
    this.log = log;
  }

  /** Runs one round. */
  void propose(MetadataImage image, Collection<GroupImage> groups) {
    Map<Long, Long> nanos = new HashMap<>(); // by owner
    Map<Long, Long> bytes = new HashMap<>();
    pending.values().forEach(one -> bytes.merge(one.owner, one.bytes, Long::sum));
    List<GroupImage> shuffled = new ArrayList<>(groups);
    Collections.shuffle(shuffled); // So no group is always too late.
    for (GroupImage group : shuffled) {
      long owner =
          group.members().values().stream()
              .map(MemberState::getOwner)
              .findFirst()
              .orElse(group.state().getOwner());
      boolean hasTime = owner == 0 || nanos.getOrDefault(owner, 0L) < NANOS_MAX;
      boolean hasCapacity = bytes.getOrDefault(owner, 0L) < BYTES_MAX;
      if (hasTime && hasCapacity && !pending.containsKey(group.state().getName())) {
        long start = time.nanos();
        bytes.merge(owner, update(image, group, owner), Long::sum);
        nanos.merge(owner, time.nanos() - start, Long::sum);
      }
    }
  }

  /** Returns the bytes that it has proposed. */
  private long update(MetadataImage image, GroupImage group, long owner) {
    UpdateTopics news = firstPart(subscriptions.changes(image, group));
    boolean none = news.getTopicsCount() == 0 && news.getGoneCount() == 0;
    // Any command removes the members from before a forced recovery.
    if (none && !group.hasMembersBefore(image.generationMin(number))) {
      return 0;
    }
    String name = group.state().getName();
    long bytes = COMMAND_BYTES + news.getSerializedSize();
    pending.put(name, new Pending(owner, bytes));
    var command = ConsumerGroupCommand.newBuilder().setGroup(name).setOwner(owner);
    var unused =
        log.apply(command.setUpdateTopics(news).build())
            .whenComplete(
                (outcome, fault) -> {
                  pending.remove(name);
                  if (fault != null) {
                    LOG.info(
                        "could not update subscriptions consumerGroup={}; retrying: {}",
                        name,
                        fault.toString());
                  }
                });
    return bytes;
  }

  /** Leaves the topics that do not fit to later rounds. */
  private static UpdateTopics firstPart(UpdateTopics all) {
    UpdateTopics.Builder part = all.toBuilder().clearTopics();
    long bytes = 0;
    for (GroupTopic topic : all.getTopicsList()) {
      bytes += topic.getSerializedSize();
      if (bytes > TOPICS_BYTES_MAX && part.getTopicsCount() > 0) {
        break;
      }
      part.addTopics(topic);
    }
    return part.build();
  }

  /** Forgets the commands in flight. */
  void clear() {
    pending.clear();
  }
}
