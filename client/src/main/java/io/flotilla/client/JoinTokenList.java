package io.flotilla.client;

import java.time.Instant;
import java.util.List;

/**
 * The join tokens of a cluster.
 *
 * @param enabled false if join tokens are turned off
 * @param tokens the tokens that have not ended, oldest first
 */
public record JoinTokenList(boolean enabled, List<Token> tokens) {
  /**
   * A join token, without its secret.
   *
   * @param id identifies the token
   * @param creator who created it
   * @param expires when it expires
   * @param used whether a node has fetched the cluster file with it
   */
  public record Token(String id, String creator, Instant expires, boolean used) {}
}
