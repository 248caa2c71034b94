package io.flotilla.cli.local;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The output of {@code up} once the cluster is ready. */
record UpOutput(
    List<Started> nodes, String ready, @Nullable String console, @Nullable String kafka) {

  /** A node that was started. */
  record Started(int node, long pid, String address, String console, String folder) {

    static Started of(NodeProcess node, ClusterFolder cluster) {
      return new Started(
          node.place().id(),
          node.pid(),
          node.place().address(),
          node.place().console(cluster.isSecured()),
          cluster.folder(node.place()).toString());
    }

    /** How to log in to the console of a secured cluster, since {@code up} creates no user. */
    String login() {
      return "login: flotilla user create anna --role admin -s "
          + address
          + "   prints her token for the console";
    }

    String text() {
      return "node " + node + ": pid " + pid + ", " + address + ", folder " + folder;
    }
  }
}
