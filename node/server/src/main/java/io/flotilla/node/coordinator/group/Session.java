package io.flotilla.node.coordinator.group;

import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.internal.v1.OpenSessionResponse;
import io.flotilla.proto.internal.v1.SessionAssignment;
import io.flotilla.proto.internal.v1.SessionJoined;
import io.flotilla.proto.state.v1.MemberState;
import org.jspecify.annotations.Nullable;

/** A member's session, as long as its stream lasts. Confined to flotilla-coordinator. */
final class Session {

  private final String group;
  private final int node;
  private final MemberLink link;
  private String memberId = "";
  private String instanceId = "";
  private long owner;
  private @Nullable SessionAssignment lastSent;
  private boolean over;
  private boolean leaves;

  Session(String group, int node, MemberLink link) {
    this.group = group;
    this.node = node;
    this.link = link;
  }

  String group() {
    return group;
  }

  /** The node that serves the member. */
  int node() {
    return node;
  }

  /** Empty until the member has joined. */
  String memberId() {
    return memberId;
  }

  /** The member's user; 0 until it has joined, and without a login. */
  long owner() {
    return owner;
  }

  /** The member that has taken over the instance id; null if there is none. */
  @Nullable MemberState successorIn(GroupImage image) {
    return image.memberByInstance(instanceId, owner);
  }

  /** Whether the stream was ended, by either side. */
  boolean over() {
    return over;
  }

  /** Whether the member has asked to leave. Its session ends when the group has removed it. */
  boolean leaves() {
    return leaves;
  }

  void leave() {
    leaves = true;
  }

  void joined(SessionJoined as, MemberState member) {
    memberId = as.getMemberId();
    instanceId = member.getInstanceId();
    owner = member.getOwner();
    link.send(OpenSessionResponse.newBuilder().setJoined(as).build());
  }

  /** Sends the assignment to the member, if it has changed. */
  void assign(SessionAssignment assignment) {
    if (lastSent == null || !lastSent.getPartitionsList().equals(assignment.getPartitionsList())) {
      lastSent = assignment;
      link.send(OpenSessionResponse.newBuilder().setAssignment(assignment).build());
    }
  }

  void end(FlotillaException why) {
    if (!over) {
      over = true;
      link.end(why);
    }
  }

  /** Records that the stream has ended. */
  void broken() {
    over = true;
  }
}
