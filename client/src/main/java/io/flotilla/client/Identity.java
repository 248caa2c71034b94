package io.flotilla.client;

import java.util.List;

/**
 * The caller's identity, as the cluster sees it.
 *
 * @param name of the user; {@code file:} and a login name for who has the cluster file; {@code
 *     anybody} where nobody has to log in
 * @param roles that the user has
 */
public record Identity(String name, List<String> roles) {
  public Identity {
    roles = List.copyOf(roles);
  }
}
