package io.flotilla.node;

import io.flotilla.node.router.Router;

/** Gives tests in other packages the parts of a node that listeners must not use. */
public final class NodeParts {

  private NodeParts() {}

  public static Router router(FlotillaNode node) {
    return node.router;
  }
}
