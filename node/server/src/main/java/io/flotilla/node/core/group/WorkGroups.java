package io.flotilla.node.core.group;

import io.flotilla.node.model.GroupKinds;
import io.flotilla.proto.state.v1.ConfigureShare;
import io.flotilla.proto.state.v1.ConsumerGroupState;
import io.flotilla.proto.state.v1.GroupTopic;
import io.flotilla.proto.state.v1.JoinMember;
import io.flotilla.proto.state.v1.ShareSetting;
import io.flotilla.proto.state.v1.WorkKind;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The kind of a group. An empty consumer group can become a work group when a worker calls. Only
 * its deletion undoes that. Stateless.
 */
public final class WorkGroups {
  private WorkGroups() {}

  /** Rejects the command of a consumer, if this is a work group. */
  public static void requireNone(ConsumerGroupState group) {
    if (group.hasWork()) {
      throw GroupKinds.isWorkGroup(group.getName());
    }
  }

  /** Rejects workers that do not agree with a work group's order. */
  public static void requireOrder(ConsumerGroupState group, boolean unordered) {
    if (group.hasWork() && group.getWork().getUnordered() != unordered) {
      throw GroupKinds.conflict(
          ("work group \"%s\" was created %s order per key, and this worker asks for the opposite:"
                  + " change the worker, or choose another name")
              .formatted(group.getName(), unordered ? "with" : "without"));
    }
  }

  /**
   * Checks workers that would turn a consumer group into a work group, which locks out its
   * consumers.
   *
   * @param entitled whether their user has created the group, or may delete it
   */
  public static void requireConvertible(
      ConsumerGroupState group, List<String> patterns, boolean entitled) {
    List<String> topics =
        Stream.concat(group.getTopicsList().stream(), group.getLeftList().stream())
            .map(GroupTopic::getName)
            .toList();
    if (!topics.isEmpty()
        && patterns.stream()
            .map(TopicPattern::new)
            .noneMatch(one -> topics.stream().anyMatch(one::matches))) {
      throw GroupKinds.conflict(
          "\"%s\" is a consumer group of other topics: choose another name"
              .formatted(group.getName()));
    } else if (!entitled) {
      throw GroupKinds.conflict(
          ("\"%s\" is a consumer group of another user: to make it a work group, the first worker"
                  + " needs the permission to delete it")
              .formatted(group.getName()));
    }
  }

  /** Records the topics of workers. */
  static void join(ConsumerGroup group, JoinMember join, long timeMs) {
    requireOrder(group.row(), join.getWork().getUnordered());
    if (!group.members.isEmpty()) {
      throw GroupKinds.conflict(
          "the members of group \"%s\" are consumers: stop them all, or choose another name"
              .formatted(group.row().getName()));
    }
    group.addTopics(join, timeMs);
    if (!group.row().hasWork()) {
      become(group, join.getWork());
    }
  }

  static void configure(ConsumerGroup group, ConfigureShare command) {
    GroupKinds.requireShare(group.row());
    SortedMap<String, ShareSetting> all = new TreeMap<>();
    group.row().getWork().getSettingsList().forEach(one -> all.put(one.getName(), one));
    command.getSettingsList().forEach(one -> all.put(one.getName(), one));
    all.values().removeIf(one -> one.getValue().isEmpty());
    group.change(
        row -> row.setWork(row.getWork().toBuilder().clearSettings().addAllSettings(all.values())));
  }

  static void pause(ConsumerGroup group, boolean paused, long timeMs) {
    if (!group.row().hasWork()) {
      throw GroupKinds.isConsumerGroup(group.row().getName());
    }
    if (group.row().getPaused() != paused) {
      group.change(row -> row.setPaused(paused));
      group.addEvent(timeMs, paused ? "was paused" : "was resumed");
    }
  }

  /** A new generation fences the members of the old kind. */
  static void become(ConsumerGroup group, WorkKind kind) {
    if (!group.row().hasWork() || !group.row().getWork().equals(kind)) {
      group.change(row -> row.setWork(kind).clearKafka().clearListsAllTopics());
      group.fenceDue = true;
    }
  }
}
