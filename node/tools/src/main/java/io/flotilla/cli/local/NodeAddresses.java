package io.flotilla.cli.local;

import io.flotilla.cli.output.Doc;
import io.flotilla.text.DisplayFormat;
import java.util.List;

/** Where a node of a local cluster listens. */
@Doc("A node of a local cluster.")
public record NodeAddresses(
    @Doc("Its id.") int id,
    @Doc("The host, always loopback.") String host,
    @Doc("The port for clients.") int grpcPort,
    @Doc("The port for health, metrics, and the console without a login.") int httpPort,
    @Doc("The port for the other nodes.") int raftPort,
    @Doc("The port for the console with a login.") int consolePort,
    @Doc("The port for Kafka clients; 0: none.") int kafkaPort) {

  static final String LOOPBACK = "127.0.0.1";

  /** {@code host:port} for clients. */
  public String address() {
    return DisplayFormat.address(host, grpcPort);
  }

  /** {@code host:port} for Kafka clients, if it has a port for them. */
  String kafka() {
    return "localhost:" + kafkaPort;
  }

  NodeAddresses withKafkaPort(int port) {
    return new NodeAddresses(id, host, grpcPort, httpPort, raftPort, consolePort, port);
  }

  /** Its ports, except that for Kafka clients. */
  List<Integer> otherPorts() {
    return List.of(grpcPort, httpPort, raftPort, consolePort);
  }

  /** The URL of the node's console. */
  String console(boolean secured) {
    int port = secured ? consolePort : httpPort;
    String scheme = secured ? "https://" : "http://";
    return scheme + DisplayFormat.address(host, port) + "/";
  }

  /** The node as a member in a node's configuration. */
  String member() {
    return id + "@" + host + ":" + grpcPort + ":" + raftPort;
  }
}
