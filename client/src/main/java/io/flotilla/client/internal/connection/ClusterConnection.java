package io.flotilla.client.internal.connection;

import java.time.Duration;
import java.util.List;

/**
 * A client's connection to its cluster, shared by the whole client. Connects on the first call.
 * Thread-safe.
 *
 * @param channels HTTP/2 connections to the nodes
 * @param topology which node leads which partition
 * @param calls unary calls
 * @param timer runs tasks later, for example the next attempt
 */
public record ClusterConnection(Channels channels, Topology topology, UnaryCalls calls, Timer timer)
    implements AutoCloseable {

  /**
   * Opens a connection.
   *
   * @param given the bootstrap servers
   * @param clientName shown in the nodes' logs; may be empty
   * @param credentials the client's trusted CAs and identity
   * @param connectTimeout how long a call keeps trying while no server is reachable
   * @param routeToLeaders false: calls only the bootstrap servers, which forward to the leaders
   */
  public static ClusterConnection open(
      List<Address> given,
      String clientName,
      Credentials credentials,
      Duration connectTimeout,
      boolean routeToLeaders) {
    Servers servers = new Servers(given);
    Channels channels = new Channels(header(clientName), credentials, new ClusterPin(servers::all));
    Timer timer = new Timer();
    return new ClusterConnection(
        channels,
        new Topology(servers, channels, timer, routeToLeaders),
        new UnaryCalls(servers, channels, connectTimeout),
        timer);
  }

  private static String header(String clientName) {
    String version = ClusterConnection.class.getPackage().getImplementationVersion();
    String self = "java/" + (version == null ? "development" : version);
    return clientName.isEmpty() ? self : self + " " + clientName;
  }

  @Override
  public void close() {
    topology.close();
    timer.close();
    channels.close();
  }
}
