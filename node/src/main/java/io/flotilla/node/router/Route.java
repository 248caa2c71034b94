package io.flotilla.node.router;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Leader;

/** The node that is responsible for a request. */
public sealed interface Route {
  /** This node. */
  record Here() implements Route {}

  /** Another node. */
  record There(Leader leader) implements Route {}

  /** No responsible node is currently known. */
  record Nowhere(String why) implements Route {}

  /** The id of the responsible node, given this node's id; 0 if there is none. */
  default int nodeId(int self) {
    return this instanceof Here ? self : this instanceof There there ? there.leader().nodeId() : 0;
  }

  /**
   * The node to forward a call to. Throws NOT_LEADER, which names that node, if the call must not
   * be forwarded. Throws LEADER_UNKNOWN if there is no such node.
   *
   * @param what the requested resource, such as "partition orders-1"
   * @param direct whether forwarding is forbidden
   */
  default int nodeToAsk(String what, boolean direct) {
    if (this instanceof There there) {
      if (direct) {
        throw FlotillaException.notLeader(
            what + " is served by node " + there.leader().nodeId(), there.leader());
      }
      return there.leader().nodeId();
    }
    throw FlotillaException.notLeader(
        this instanceof Nowhere nowhere ? nowhere.why() : what + " is not open on this node yet",
        null);
  }
}
