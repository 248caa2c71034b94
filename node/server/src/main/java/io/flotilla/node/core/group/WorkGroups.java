package io.flotilla.node.core.group;

import io.flotilla.node.model.GroupKinds;
import io.flotilla.proto.state.v1.ConsumerGroupState;
import io.flotilla.proto.state.v1.JoinMember;
import io.flotilla.proto.state.v1.WorkKind;

/**
 * The kind of a group. An empty consumer group becomes a work group when a worker joins. Only its
 * deletion undoes that. Stateless.
 */
public final class WorkGroups {
  private WorkGroups() {}

  /** Whether a member that joins needs no change of the group's kind. */
  public static boolean isOfKind(ConsumerGroupState group, JoinMember join) {
    return group.hasWork() == join.hasWork() && group.getWork().equals(join.getWork());
  }

  /** Rejects the command of a consumer, if this is a work group. */
  public static void requireNone(ConsumerGroupState group) {
    if (group.hasWork()) {
      throw GroupKinds.isWorkGroup(group.getName());
    }
  }

  static void join(ConsumerGroup group, JoinMember join, long timeMs) {
    ConsumerGroupState row = group.row();
    if (!group.members.isEmpty() && !isOfKind(row, join)) {
      String present =
          !row.hasWork()
              ? "consumers"
              : row.getWork().getUnordered()
                  ? "workers without order"
                  : "workers with order per key";
      throw GroupKinds.conflict(
          ("the members of group \"%s\" are %s: stop them all before this worker joins, or"
                  + " choose another name")
              .formatted(row.getName(), present));
    }
    group.join(join, timeMs);
    become(group, join.getWork());
  }

  /** A new generation fences the members of the old kind. */
  static void become(ConsumerGroup group, WorkKind kind) {
    if (!group.row().hasWork() || !group.row().getWork().equals(kind)) {
      group.change(row -> row.setWork(kind).clearKafka().clearListsAllTopics());
      group.fenceDue = true;
    }
  }
}
