package io.flotilla.cli.local;

import io.flotilla.text.DisplayFormat;
import java.util.List;

/** Where a node of a local cluster listens. Its Kafka port is 0 if it has none. */
public record NodeAddresses(
    int id, String host, int grpcPort, int httpPort, int raftPort, int consolePort, int kafkaPort) {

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
