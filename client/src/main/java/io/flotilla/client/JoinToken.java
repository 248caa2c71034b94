package io.flotilla.client;

import java.time.Instant;

/**
 * A new join token.
 *
 * @param secret the value for {@code FLOTILLA_JOIN_TOKEN}; the cluster does not store it
 * @param id identifies the token in listings and in the audit log
 * @param expires when it expires
 */
public record JoinToken(String secret, String id, Instant expires) {
  /** Omits the secret. */
  @Override
  public String toString() {
    return id;
  }
}
