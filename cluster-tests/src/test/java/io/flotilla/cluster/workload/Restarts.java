package io.flotilla.cluster.workload;

import io.flotilla.cluster.harness.TestCluster;

/** Waits for a node that starts under load. Stateless. */
public final class Restarts {
  private Restarts() {}

  /** Waits until the node is back and the cluster is ready. The load is eased meanwhile. */
  public static void awaitReady(TestCluster cluster, int node, Workload workload) {
    workload.easeDuring(() -> cluster.awaitSettled(node));
    cluster.awaitReady();
  }
}
