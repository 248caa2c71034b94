package io.flotilla.node.coordinator.group;

import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.state.v1.JoinMember;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The errors for a static member whose instance id another member holds. Pure. */
final class InstanceFencing {

  private InstanceFencing() {}

  /** The error for a connected member that was replaced. */
  static FlotillaException replacedBy(MemberState successor) {
    return new FlotillaException(
        ErrorReason.ERROR_REASON_INSTANCE_FENCED,
        "member %s at %s joined with the same instance id \"%s\""
            .formatted(successor.getMemberId(), successor.getHost(), successor.getInstanceId()));
  }

  /**
   * The error for a rejected join. It is permanent only if the holder of the instance id is
   * connected. Otherwise the holder may come from a restored disk, or from a delayed join.
   *
   * @param connected the ids of the members that have a session
   */
  static FlotillaException ofJoin(
      FlotillaException why, JoinMember join, @Nullable GroupImage image, Set<String> connected) {
    if (why.reason() != ErrorReason.ERROR_REASON_INSTANCE_FENCED) {
      return why;
    }
    MemberState holder =
        image == null ? null : image.memberByInstance(join.getInstanceId(), join.getOwner());
    return holder != null && connected.contains(holder.getMemberId())
        ? why
        : FlotillaException.fenced(
            why.getMessage() + ", but is not connected; join again until its session has expired");
  }
}
