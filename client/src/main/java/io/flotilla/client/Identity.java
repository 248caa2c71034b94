package io.flotilla.client;

import java.util.List;

/**
 * The caller's identity, as the cluster sees it.
 *
 * @param name the user name. For a caller with the cluster file it is {@code file:} followed by a
 *     login name. On a cluster that requires no login it is {@code anybody}
 * @param roles the user's roles
 */
public record Identity(String name, List<String> roles) {
  public Identity {
    roles = List.copyOf(roles);
  }
}
