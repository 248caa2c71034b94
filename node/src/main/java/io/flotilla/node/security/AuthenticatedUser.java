package io.flotilla.node.security;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.types.v1.ErrorReason;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The authenticated identity of a caller. Immutable.
 *
 * @param name of a user; one for whom others vouch begins with {@code oidc:}, {@code k8s:} or
 *     {@code cert:}
 * @param roles that came with the proof, beside those that the cluster has given
 * @param tokenId of one of the cluster's own tokens; else empty
 * @param until when the proof ends; null: not by itself
 */
public record AuthenticatedUser(
    String name, List<String> roles, String tokenId, @Nullable Instant until) {

  /** The caller is not known, or no longer. */
  public static FlotillaException refusal(String message) {
    return new FlotillaException(ErrorReason.ERROR_REASON_UNAUTHENTICATED, message);
  }
}
