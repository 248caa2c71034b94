package io.flotilla.cli.local;

import io.flotilla.cli.error.CliException;
import io.flotilla.text.DisplayFormat;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;

/** Chooses ports for nodes, and finds out whether they are free. Stateless. */
final class Ports {

  /**
   * A node has ten ports: -3 for Kafka clients, +0 for clients, +1 for HTTP, +2 for Raft, +3 for an
   * encrypted console, +4 for Kafka clients if -3 is taken; the rest is spare.
   */
  private static final int STRIDE = 10;

  private static final int KAFKA = -3;
  private static final int HTTP = 1;
  private static final int RAFT = 2;
  private static final int CONSOLE = 3;

  private static final int KAFKA_INSTEAD = 4;
  private static final int PORT_MAX = 65_535;
  private static final int CONNECT_MS_MAX = 500;

  private static final byte[] LOOPBACK = {127, 0, 0, 1};

  private Ports() {}

  /** Assigns ports to nodes, starting at a base port. Base 0 uses any free ports. */
  static List<NodeAddresses> choose(int nodes, int base) {
    if (base == 0) {
      return free(1, nodes);
    }
    List<NodeAddresses> places = new ArrayList<>();
    for (int id = 1; id <= nodes; id++) {
      int first = base + STRIDE * (id - 1);
      places.add(
          new NodeAddresses(
              id,
              NodeAddresses.LOOPBACK,
              first,
              first + HTTP,
              first + RAFT,
              first + CONSOLE,
              Math.max(0, first + KAFKA)));
    }
    return places;
  }

  /** Ports for one more node: after those of the others if free, otherwise any free ports. */
  static NodeAddresses next(int id, int base) {
    NodeAddresses place = choose(id, base).get(id - 1);
    try {
      requireFree(place, "");
      return place;
    } catch (CliException taken) {
      return free(id, id).get(0);
    }
  }

  /** A node's Kafka port, given that of another node. If that has none, neither has this one. */
  static int kafka(int id, int otherId, int otherPort) {
    return otherPort == 0 ? 0 : otherPort + STRIDE * (id - otherId);
  }

  /** Another Kafka port for a node whose own is taken. It is the same at each start if possible. */
  static int kafkaInstead(NodeAddresses place, IntPredicate usable) {
    int port = place.grpcPort() + KAFKA_INSTEAD;
    while (!usable.test(port)) {
      port = free(1, 1).get(0).kafkaPort();
    }
    return port;
  }

  /** Whether a node can listen on the port, and clients of localhost would reach no other. */
  static boolean isFree(int port) {
    if (port > PORT_MAX || responds("::1", port) || responds(NodeAddresses.LOOPBACK, port)) {
      return false;
    }
    try {
      bind(port).close();
      return true;
    } catch (IOException taken) {
      return false;
    }
  }

  /** Throws if one of the node's ports is in use. */
  static void requireFree(NodeAddresses place, String remedy) {
    requireFree(place, place.grpcPort(), remedy);
    requireFree(place, place.httpPort(), remedy);
    requireFree(place, place.raftPort(), remedy);
  }

  /** Whether the node's client port accepts connections. */
  static boolean responds(NodeAddresses place) {
    return responds(place.host(), place.grpcPort());
  }

  private static boolean responds(String host, int port) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(host, port), CONNECT_MS_MAX);
      return true;
    } catch (IOException nobody) {
      return false;
    }
  }

  private static void requireFree(NodeAddresses place, int port, String remedy) {
    try {
      bind(port).close();
    } catch (IOException taken) {
      throw CliException.local(
          "cannot start node " + place.id() + ": port " + port + " is taken",
          "another process listens at " + DisplayFormat.address(place.host(), port),
          remedy);
    }
  }

  /** Finds free ports. Holds all of them open at the same time, so that none is returned twice. */
  private static List<NodeAddresses> free(int firstId, int lastId) {
    List<ServerSocket> held = new ArrayList<>();
    try {
      List<NodeAddresses> places = new ArrayList<>();
      for (int id = firstId; id <= lastId; id++) {
        int grpc = hold(held);
        int http = hold(held);
        int raft = hold(held);
        int console = hold(held);
        places.add(
            new NodeAddresses(id, NodeAddresses.LOOPBACK, grpc, http, raft, console, hold(held)));
      }
      return places;
    } catch (IOException e) {
      throw CliException.local(
          "cannot find free ports",
          "the operating system provided none: " + e.getMessage(),
          "try again");
    } finally {
      held.forEach(Ports::close);
    }
  }

  private static int hold(List<ServerSocket> held) throws IOException {
    ServerSocket socket = bind(0);
    held.add(socket);
    return socket.getLocalPort();
  }

  private static ServerSocket bind(int port) throws IOException {
    ServerSocket socket = new ServerSocket();
    socket.setReuseAddress(true);
    socket.bind(new InetSocketAddress(InetAddress.getByAddress(LOOPBACK), port));
    return socket;
  }

  private static void close(ServerSocket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new IllegalStateException("cannot release port " + socket.getLocalPort(), e);
    }
  }
}
