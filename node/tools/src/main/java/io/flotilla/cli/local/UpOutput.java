package io.flotilla.cli.local;

import io.flotilla.cli.output.Doc;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The output of {@code up} once the cluster is ready. */
@Doc("A local cluster that is ready.")
record UpOutput(
    @Doc("The nodes that were started.") List<Started> nodes,
    @Doc("The value for --server.") String ready,
    @Doc("The console's URL; null if the node does not serve HTTP.") @Nullable String console,
    @Doc("The value for bootstrap.servers of Kafka clients; null without Kafka ports.")
        @Nullable String kafka) {

  /** One process. */
  @Doc("A node that was started.")
  record Started(
      @Doc("Its id.") int node,
      @Doc("Its process id.") long pid,
      @Doc("Host and client port.") String address,
      @Doc("Its console's URL; empty: none.") String console,
      @Doc("The folder with its configuration, log and data.") String folder) {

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
