package io.flotilla.client.internal.connection;

import java.time.Duration;
import java.util.List;

/**
 * A client's connection to its cluster, shared by all that the client does. Connects when something
 * is called for the first time. Thread-safe.
 *
 * @param channels HTTP/2 connections to the nodes
 * @param topology which node leads which partition
 * @param calls calls that have one answer
 * @param timer runs tasks later, for example the next attempt
 */
public record ClusterConnection(Channels channels, Topology topology, UnaryCalls calls, Timer timer)
    implements AutoCloseable {

  /**
   * Opens a connection.
   *
   * @param given servers for the first contact
   * @param clientName shown in the nodes' logs; may be empty
   * @param credentials whom the client trusts, and who it is
   * @param connectTimeout how long a call looks for a server while none can be reached
   * @param routeToLeaders false: calls only the given servers, which forward
   */
  public static ClusterConnection open(
      List<Address> given,
      String clientName,
      Credentials credentials,
      Duration connectTimeout,
      boolean routeToLeaders) {
    Servers servers = new Servers(given);
    Channels channels = new Channels(header(clientName), credentials);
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
