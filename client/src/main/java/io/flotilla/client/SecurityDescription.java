package io.flotilla.client;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How one node is secured.
 *
 * @param nodeId its id
 * @param mode {@code none}, {@code observe} or {@code enforce}; empty when it does not answer
 * @param certificateUntil when its certificate ends; null when it has none
 * @param authorities fingerprints of the CAs that it trusts, in the order of its file
 * @param warnings what an operator should look at
 * @param refusals what it served only because its mode is {@code observe}; 500 at most
 */
public record SecurityDescription(
    int nodeId,
    String mode,
    @Nullable Instant certificateUntil,
    List<String> authorities,
    List<String> warnings,
    List<WouldRefuse> refusals) {

  public SecurityDescription {
    authorities = List.copyOf(authorities);
    warnings = List.copyOf(warnings);
    refusals = List.copyOf(refusals);
  }

  /**
   * Calls that would be refused.
   *
   * @param user who called; {@code anonymous} when that is not known
   * @param address from where
   * @param message why, and what would allow them
   * @param last when that was seen last
   */
  public record WouldRefuse(String user, String address, String message, Instant last) {}
}
