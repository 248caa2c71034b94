package io.flotilla.node.broker.access;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Time;
import io.flotilla.node.security.AuthenticatedUser;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The result of a connection's login: a user, or the reason why there is none. Credentials can
 * expire or be revoked, so it is checked again for each call. Immutable.
 */
public final class Login {
  private final @Nullable AuthenticatedUser user;
  private final String failure;

  private Login(@Nullable AuthenticatedUser user, String failure) {
    this.user = user;
    this.failure = failure;
  }

  static Login of(AuthenticatedUser user) {
    return new Login(user, "");
  }

  /** No user. The reason is for the audit log, or for {@code flotilla security status}. */
  public static Login missing(String why) {
    return new Login(null, why);
  }

  @Nullable AuthenticatedUser user() {
    return user;
  }

  /** The user's name; null if there is no user. */
  public @Nullable String name() {
    return user == null ? null : user.name();
  }

  /** Why there is no user. */
  public FlotillaException failure() {
    return AuthenticatedUser.rejection(failure);
  }

  /** The time until the credential expires; {@code Long.MAX_VALUE} if it never does. */
  long validMs(Time time) {
    Instant until = user == null ? null : user.until();
    return until == null ? Long.MAX_VALUE : until.toEpochMilli() - time.unixMs();
  }
}
