package io.flotilla.node.config;

import io.flotilla.text.DisplayFormat;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.regex.Pattern;

/**
 * A node as the configuration names it: {@code id@host:grpcPort:raftPort}.
 *
 * @param id 1 or more, unique
 * @param host the advertised host for other nodes and clients; the listen address is another
 *     setting
 * @param grpcPort where clients reach it, 1 to 65535
 * @param raftPort where the other nodes reach it, 1 to 65535
 */
public record ClusterNode(int id, String host, int grpcPort, int raftPort) {

  static final String ANY_HOST = "0.0.0.0";

  private static final Pattern LOOPBACK =
      Pattern.compile("(localhost|127(\\.\\d{1,3}){3}|\\[::1])(:\\d+)?|::1");

  /**
   * Parses the configuration syntax. Throws an IllegalArgumentException that describes any error.
   */
  public static ClusterNode parse(String text) {
    int at = text.indexOf('@');
    int raft = text.lastIndexOf(':');
    int grpc = raft < 1 ? -1 : text.lastIndexOf(':', raft - 1);
    if (at < 1 || grpc <= at + 1) {
      throw new IllegalArgumentException(
          "cluster.nodes: \"" + text + "\" is not of the form id@host:grpcPort:raftPort");
    }
    try {
      ClusterNode node =
          new ClusterNode(
              Integer.parseInt(text.substring(0, at).trim()),
              text.substring(at + 1, grpc),
              Integer.parseInt(text.substring(grpc + 1, raft)),
              Integer.parseInt(text.substring(raft + 1).trim()));
      if (node.id < 1 || !port(node.grpcPort) || !port(node.raftPort)) {
        throw new IllegalArgumentException(
            "cluster.nodes: \"" + text + "\": ids begin at 1, ports are 1 to 65535");
      }
      new URI(null, null, node.host, node.grpcPort, null, null, null); // Same check as in gRPC.
      return node;
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException(
          "cluster.nodes: \""
              + text
              + "\": a host is a name of letters, digits, - and ., or an address; no http://, no _",
          e);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          "cluster.nodes: \"" + text + "\": id and ports must be numbers", e);
    }
  }

  /**
   * The default listen address: all interfaces, unless the advertised host is a loopback address or
   * a name such as {@code localhost.localdomain}.
   */
  String listens() {
    return isLoopback(host) || host.startsWith("localhost") ? host : ANY_HOST;
  }

  /** Whether a host, with or without a port, is a loopback address. Names are not looked up. */
  public static boolean isLoopback(String address) {
    return LOOPBACK.matcher(address).matches();
  }

  /** Whether a listen address means every interface. Each spelling serves both IPv4 and IPv6. */
  public static boolean isWildcard(String host) {
    return host.equals(ANY_HOST) || host.matches("\\[?0*:[0:]+]?");
  }

  /** The node in configuration syntax. */
  @Override
  public String toString() {
    return id + "@" + host + ":" + grpcPort + ":" + raftPort;
  }

  private static boolean port(int port) {
    return port > 0 && port < 65536;
  }

  /** The client port, as host:port. */
  public String grpcAddress() {
    return DisplayFormat.address(host, grpcPort);
  }
}
