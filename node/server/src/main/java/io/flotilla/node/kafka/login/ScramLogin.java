package io.flotilla.node.kafka.login;

import io.flotilla.node.broker.access.ConnectionLogins;
import io.flotilla.node.kafka.login.SaslMessages.ScramFinal;
import io.flotilla.node.kafka.login.SaslMessages.ScramFirst;
import io.flotilla.node.security.AuthenticatedUser;
import io.flotilla.node.security.Scram;
import java.security.SecureRandom;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/** One login by SCRAM (RFC 5802). The first reply does not depend on whether the user exists. */
final class ScramLogin implements Mechanism {
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final int NONCE_BYTES = 24;

  private final ConnectionLogins logins;
  private final Scram scram;
  private final String ownNonce;
  private volatile @Nullable ScramFirst first;

  ScramLogin(ConnectionLogins logins, Scram scram) {
    this.logins = logins;
    this.scram = scram;
    byte[] random = new byte[NONCE_BYTES];
    RANDOM.nextBytes(random);
    this.ownNonce = base64(random);
  }

  @Override
  public Step next(String message, long sinceNanos) {
    ScramFirst begun = first;
    if (begun == null) {
      begun = SaslMessages.scramFirst(message);
      first = begun;
      return new Step(challenge(begun), null);
    }
    ScramFinal last = SaslMessages.scramFinal(message);
    String nonce = begun.nonce() + ownNonce;
    // librdkafka before 2.6.1 repeats its own part.
    if (!last.header().equals(begun.header())
        || !(last.nonce().equals(nonce) || last.nonce().equals(begun.nonce() + nonce))) {
      throw AuthenticatedUser.rejection("the final SCRAM message belongs to another login");
    }
    String covered = String.join(",", begun.bare(), challenge(begun), last.bare());
    var proven =
        logins.byScram(scram, begun.name(), covered, last.proof().toByteArray(), sinceNanos);
    return new Step("v=" + base64(proven.serverSignature().toByteArray()), proven.login());
  }

  private String challenge(ScramFirst begun) {
    String salt = base64(Scram.salt(begun.name()));
    return "r=" + begun.nonce() + ownNonce + ",s=" + salt + ",i=" + Scram.ITERATIONS;
  }

  private static String base64(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }
}
