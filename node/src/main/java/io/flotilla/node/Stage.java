package io.flotilla.node;

import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.router.Router;

/** A node's lifecycle stage before and after it serves, as {@code /ready} reports it. */
enum Stage {
  FORMING("starting: asks the other nodes; the log says what it waits for"),
  OPENING("starting: opens its Raft groups, "),
  REGISTERING("starting: waits until the metadata has a leader and names this node"),
  SERVING(""),
  LEAVING("leaving");

  private final String text;

  Stage(String text) {
    this.text = text;
  }

  /** Why the node is not ready; empty if it is ready. */
  String obstacle(RaftHost raft, Router router) {
    if (router.departure().begun()) {
      return LEAVING.text;
    }
    return switch (this) {
      case OPENING -> text + raft.opened();
      case SERVING -> router.readiness().obstacle();
      default -> text;
    };
  }
}
