package io.flotilla.cluster.workload;

import static io.flotilla.junit.Timeouts.SOON;

import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.proto.internal.v1.HelloRequest;

/** Waits for a node that starts, without load on the others. For unsecured clusters. Stateless. */
public final class Restarts {
  private Restarts() {}

  /** Asks only this node. Each description of the cluster would keep all nodes busy. */
  public static void awaitSettled(TestCluster cluster, int node) {
    Await.until(
        "node " + node + " is in all its Raft groups",
        SOON,
        () -> cluster.wire(node).peers().hello(HelloRequest.getDefaultInstance()).getSettled());
  }

  /** Waits until the node is back and the cluster is ready. The load is eased meanwhile. */
  public static void awaitReady(TestCluster cluster, int node, Workload workload) {
    workload.easeDuring(() -> awaitSettled(cluster, node));
    cluster.awaitReady();
  }
}
