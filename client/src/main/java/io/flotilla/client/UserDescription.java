package io.flotilla.client;

import java.time.Instant;
import java.util.List;

/**
 * A user, or a role with rules or a quota.
 *
 * @param name a user's name, {@code role:NAME}, or {@code *} for everybody
 * @param roles that it has
 * @param locked it is locked out
 * @param tokens that are valid
 * @param rules of its own
 * @param quota of its own
 * @param created when
 */
public record UserDescription(
    String name,
    List<String> roles,
    boolean locked,
    List<Token> tokens,
    List<AccessRule> rules,
    Quota quota,
    Instant created) {

  public UserDescription {
    roles = List.copyOf(roles);
    tokens = List.copyOf(tokens);
    rules = List.copyOf(rules);
  }

  /**
   * A token, without its secret.
   *
   * @param id stands in the token behind {@code flt_}
   * @param created when
   */
  public record Token(String id, Instant created) {}
}
