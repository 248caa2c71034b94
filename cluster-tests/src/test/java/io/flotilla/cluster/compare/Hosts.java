package io.flotilla.cluster.compare;

import io.flotilla.cluster.harness.Link;
import io.flotilla.cluster.harness.NodeNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Where three nodes run: on the loopback address, or in network namespaces with a delay between
 * them. Clients have no delay.
 */
record Hosts(@Nullable NodeNetwork network) implements AutoCloseable {
  static final int COUNT = 3;
  static final Hosts LOCAL = new Hosts(null);

  /** Needs root, unless the round trip is zero. */
  static Hosts apart(Duration roundTrip) {
    if (roundTrip.isZero()) {
      return LOCAL;
    }
    NodeNetwork network = NodeNetwork.create(COUNT, false);
    for (int node = 1; node < COUNT; node++) {
      network.degrade(node, Link.PERFECT.delayedBy(roundTrip.dividedBy(2)));
    }
    return new Hosts(network);
  }

  static String all(IntFunction<String> each) {
    return IntStream.rangeClosed(1, COUNT).mapToObj(each).collect(Collectors.joining(","));
  }

  String address(int node, int port) {
    return (network == null ? "127.0.0.1" : network.host(node)) + ":" + port;
  }

  /** The start of a command that runs on a node's host. */
  List<String> command(int node) {
    return new ArrayList<>(network == null ? List.of() : network.enter(node));
  }

  @Override
  public void close() {
    if (network != null) {
      network.close();
    }
  }
}
