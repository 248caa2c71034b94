package io.flotilla.node.model;

import io.flotilla.proto.state.v1.ConsumerGroupState;
import io.flotilla.proto.types.v1.ErrorReason;

/** The errors for a request to a group of another kind. Stateless. */
public final class GroupKinds {
  private GroupKinds() {}

  /** For a consumer's join or commit. */
  public static FlotillaException isWorkGroup(String group) {
    return conflict(
        ("\"%s\" is a work group, so only workers can use it: choose another name, or run"
                + " flotilla group delete")
            .formatted(group));
  }

  /** For a request that needs a work group. */
  public static FlotillaException isConsumerGroup(String group) {
    return conflict("\"" + group + "\" is a consumer group, not a work group");
  }

  public static FlotillaException conflict(String message) {
    return new FlotillaException(ErrorReason.ERROR_REASON_GROUP_KIND, message);
  }

  /** Whether Kafka's clients see it as a share group. */
  public static boolean isShare(ConsumerGroupState group) {
    return group.getWork().getUnordered();
  }

  public static void requireShare(ConsumerGroupState group) {
    if (!isShare(group)) {
      throw conflict(
          "\"%s\" is not a share group, but %s"
              .formatted(
                  group.getName(),
                  group.hasWork() ? "a work group with order per key" : "a consumer group"));
    }
  }
}
