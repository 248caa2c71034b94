package io.flotilla.cluster.harness;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Admin;
import io.flotilla.client.NodeDrain;
import io.flotilla.client.ReplicaDescription.Role;
import java.time.Duration;
import java.util.List;

/**
 * Adds and removes nodes as an operator does, in a cluster on loopback without HTTP. Confined to
 * the test's thread.
 */
public final class Membership {
  private final TestCluster cluster;
  private final Admin admin;

  public Membership(TestCluster cluster, Admin admin) {
    this.cluster = cluster;
    this.admin = admin;
  }

  /** A new node that is not started yet, so a test can change its configuration. */
  public NodeProcess prepare() {
    return cluster.machines().joiner(cluster.servers());
  }

  /** Starts a node by {@code --join}; returns its id once the cluster knows it. */
  public int join() {
    return join(prepare());
  }

  /** Starts a node from {@link #prepare}; returns its id once the cluster knows it. */
  public int join(NodeProcess joiner) {
    joiner.start();
    Await.until(
        "node " + joiner.id() + " has joined",
        SOON,
        () ->
            admin.describeCluster(false).nodes().stream()
                .anyMatch(node -> node.nodeId() == joiner.id()));
    return joiner.id();
  }

  /** Returns when a replica of one of these topics has moved to the node, and votes. */
  public void awaitReplica(int node, List<String> topics) {
    Await.until(
        "node " + node + " has a replica",
        SOON,
        () ->
            admin.describeCluster(true).replicas().stream()
                .filter(replica -> replica.nodeId() == node && topics.contains(replica.topic()))
                .anyMatch(
                    replica -> replica.role() == Role.FOLLOWER || replica.role() == Role.LEADER));
  }

  /** Returns when these nodes hold nothing. */
  public void drain(List<Integer> nodes, Duration atMost) {
    var unused = admin.drainNodes(nodes, false);
    Await.untilNone(
        "nodes " + nodes + " hold nothing",
        atMost,
        () -> {
          NodeDrain left = admin.drainNodes(nodes, true);
          return left.isDone() ? List.of() : List.of(left.toString());
        });
  }

  /** Removes a drained node. Its process must end by itself. */
  public void remove(int node) {
    admin.removeNode(node);
    assertThat(cluster.node(node).awaitEnd(SOON)).as("exit code of node %d", node).isZero();
    forget(node);
  }

  /** Rebuilds a dead node's replicas on the others and removes it, as {@code node replace} does. */
  public void replace(int node) {
    drain(List.of(node), SOON);
    admin.removeNode(node);
    forget(node);
  }

  /** Stops waiting for a node that was removed. */
  public void forget(int node) {
    cluster.machines().remove(node);
  }
}
