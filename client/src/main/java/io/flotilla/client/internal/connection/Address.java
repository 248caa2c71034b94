package io.flotilla.client.internal.connection;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;

/**
 * Host and port of a server. Immutable.
 *
 * @param host a name or an IP address; the brackets of an IPv6 address are removed
 * @param port 1 to 65535
 */
public record Address(String host, int port) {

  public Address {
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    }
  }

  /** Parses a comma-separated list of {@code host:port} or {@code [v6]:port}. */
  public static List<Address> parseAll(String servers) {
    LinkedHashSet<Address> parsed = new LinkedHashSet<>();
    for (String part : servers.split(",", -1)) {
      parsed.add(parse(part.trim()));
    }
    return new ArrayList<>(parsed);
  }

  private static Address parse(String server) {
    int colon = server.lastIndexOf(':');
    if (colon <= 0) {
      throw new IllegalArgumentException("a server must be host:port, found \"" + server + "\"");
    }
    String host = server.substring(0, colon);
    boolean bracketed = host.startsWith("[") && host.endsWith("]");
    if (!bracketed && (host.indexOf(':') >= 0 || host.indexOf('/') >= 0)) {
      throw new IllegalArgumentException(
          "a server must be host:port (IPv6 in brackets, no scheme), found \"" + server + "\"");
    }
    int port;
    try {
      port = Integer.parseInt(server.substring(colon + 1));
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          "a server must be host:port, found \"" + server + "\" without a numeric port", e);
    }
    if (port < 1 || port > 65_535 || host.equals("[]")) {
      throw new IllegalArgumentException(
          "a server must be host:port with a port from 1 to 65535, found \"" + server + "\"");
    }
    return new Address(host, port);
  }

  @Override
  public String toString() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
