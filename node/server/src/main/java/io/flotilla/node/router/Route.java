package io.flotilla.node.router;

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
    return switch (this) {
      case Here _ -> self;
      case There(Leader leader) -> leader.nodeId();
      case Nowhere _ -> 0;
    };
  }
}
