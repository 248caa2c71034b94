package io.flotilla.cli.local;

import io.flotilla.cli.output.Doc;

/** Where a node of a local cluster listens. */
@Doc("A node of a local cluster.")
public record NodeAddresses(
    @Doc("Its id.") int id,
    @Doc("The host, always loopback.") String host,
    @Doc("The port for clients.") int grpcPort,
    @Doc("The port for health, metrics, and browsers if nobody has to log in; 0: none.")
        int httpPort,
    @Doc("The port for the other nodes.") int raftPort,
    @Doc("The port for browsers if they have to log in; 0: none.") int consolePort) {

  static final String LOOPBACK = "127.0.0.1";

  /** {@code host:port} for clients. */
  public String address() {
    return host + ":" + grpcPort;
  }

  /** Where a browser finds the node's console; empty: nowhere. */
  String console(boolean secured) {
    int port = secured ? consolePort : httpPort;
    return port == 0 ? "" : (secured ? "https://" : "http://") + host + ":" + port + "/";
  }

  /** As a node's configuration names it. */
  String member() {
    return id + "@" + host + ":" + grpcPort + ":" + raftPort;
  }
}
