package io.flotilla.node;

import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.router.Router;

/** A node's lifecycle stage before and after it serves, as {@code /ready} reports it. */
enum Stage {
  FORMING("starting: contacting the other nodes; see the log for details"),
  OPENING("starting: opening Raft groups, "),
  REGISTERING("starting: waiting for a metadata leader and for this node's registration"),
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
