package io.flotilla.node;

import io.flotilla.node.router.Router;
import io.flotilla.node.store.Store;

/** Gives tests in other packages the parts of a node that listeners must not use. */
public final class NodeParts {

  private NodeParts() {}

  public static Router router(FlotillaNode node) {
    return node.router;
  }

  public static Store store(FlotillaNode node) {
    return node.store;
  }

  public static String metrics(FlotillaNode node) {
    return node.meters.scrape();
  }
}
