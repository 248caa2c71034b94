package io.flotilla.cli.error;

import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.FlotillaClientException.Details;
import io.flotilla.proto.types.v1.ErrorReason;

/**
 * Corrects the rule that a refusal suggests. Some commands describe a topic before they use it. The
 * node sees only that first call, and suggests a rule that is not enough. Stateless.
 */
public final class Advice {

  private Advice() {}

  /**
   * The failure, with the advice to allow what the command is for. That allows describing, too.
   *
   * @param verb as {@code flotilla acl allow} takes it
   */
  public static FlotillaClientException toAllow(String verb, FlotillaClientException failure) {
    if (failure.reason() != ErrorReason.ERROR_REASON_PERMISSION_DENIED) {
      return failure;
    }
    String message =
        String.valueOf(failure.getMessage())
            .replaceFirst("(flotilla acl allow .+) describe (topic:\\S+)$", "$1 " + verb + " $2");
    Details details =
        new Details(
            failure.reason(),
            failure.code(),
            failure.metadata(),
            failure.leaderHint(),
            failure.attempts());
    return new FlotillaClientException(failure.kind(), message, details, failure);
  }
}
