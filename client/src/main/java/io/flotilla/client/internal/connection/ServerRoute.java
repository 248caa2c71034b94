package io.flotilla.client.internal.connection;

/**
 * Which node to call, and whether it may forward the call.
 *
 * @param address the node to call
 * @param direct true: the node is expected to be the leader, and must return an error if it is not;
 *     false: it forwards as needed
 */
public record ServerRoute(Address address, boolean direct) {

  static ServerRoute proxied(Address address) {
    return new ServerRoute(address, false);
  }
}
