package io.flotilla.node;

import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.config.NodeConfig;
import io.flotilla.retry.GrowingPause;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The names of hosts that a node depends on before it starts. Where it is to listen must be known,
 * and may become so some seconds after the machine has started. Blocks the starting thread.
 */
final class HostNames {

  private static final Logger LOG = LoggerFactory.getLogger(HostNames.class);
  private static final GrowingPause PAUSE = new GrowingPause(100, 700);
  private static final int ATTEMPTS_PER_WARNING = 20; // about 10 s

  private final NodeConfig config;

  HostNames(NodeConfig config) {
    this.config = config;
  }

  /** Returns when the node can listen; says what it waits for, and what others may not reach. */
  void await() throws InterruptedException {
    Map<String, String> listening = new LinkedHashMap<>();
    listening.put("grpc.host", config.grpc().host());
    listening.put("raft.host", config.raft().host());
    if (config.http().port() != 0) {
      listening.put("http.host", config.http().host());
    }
    for (Map.Entry<String, String> each : listening.entrySet()) {
      await(each.getKey(), each.getValue());
    }
    String doubt = doubt();
    if (!doubt.isEmpty()) {
      LOG.warn("{}", doubt);
    }
  }

  private static void await(String key, String host) throws InterruptedException {
    for (int attempt = 1; address(host) == null; attempt++) {
      if (attempt % ATTEMPTS_PER_WARNING == 1) {
        LOG.warn("waiting until the listen address {} can be resolved ({})", host, key);
      }
      TimeUnit.MILLISECONDS.sleep(PAUSE.afterMs(attempt));
    }
  }

  /** Why the others may not find this node under the name that they are told; empty: they do. */
  String doubt() {
    ClusterNode self = config.self();
    InetAddress here = address(self.host());
    if (here == null) {
      return "the name "
          + self.host()
          + ", under which cluster.nodes has this node, is not known here; the others need it";
    }
    boolean alone =
        config.nodes().stream()
            .map(node -> address(node.host()))
            .allMatch(other -> other == null || other.isLoopbackAddress());
    return alone || !here.isLoopbackAddress()
        ? ""
        : "the name "
            + self.host()
            + ", under which cluster.nodes has this node, is "
            + here.getHostAddress()
            + " here, and other nodes are elsewhere: if it is so on their machines, too, they"
            + " cannot reach this node. See /etc/hosts, or use an address";
  }

  private static @Nullable InetAddress address(String host) {
    try {
      return InetAddress.getByName(host);
    } catch (UnknownHostException e) {
      LOG.debug("could not resolve {}", host, e);
      return null;
    }
  }
}
