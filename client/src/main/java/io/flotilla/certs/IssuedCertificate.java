package io.flotilla.certs;

import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A node's certificate and its key, which exist in memory only. It issues itself a new certificate
 * when the old one is two thirds over, when the node has other names or addresses, or when another
 * CA signs. Thread-safe.
 */
final class IssuedCertificate implements Supplier<CertifiedKey> {

  /** How long a certificate is valid. */
  static final Duration VALID = Duration.ofDays(30);

  private static final Duration RENEWED_AFTER = Duration.ofDays(20);

  /** The clocks of others may be behind. */
  private static final Duration EARLIER = Duration.ofDays(1);

  private static final Duration NAMES_EVERY = Duration.ofMinutes(1);

  private final Supplier<ClusterFile> cluster;
  private final Supplier<Set<String>> names;
  private final Clock clock;
  private final KeyPair keys;
  private @Nullable Issued issued; // guarded by this

  /** A certificate, for which names, and when that was last looked at. */
  private record Issued(
      List<X509Certificate> chain, Set<String> names, Instant at, Instant looked) {}

  /**
   * @param names DNS names and addresses under which this node is called now
   */
  IssuedCertificate(Supplier<ClusterFile> cluster, Supplier<Set<String>> names, Clock clock) {
    this.cluster = cluster;
    this.names = names;
    this.clock = clock;
    try {
      this.keys = Issuer.newKeys();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java makes no keys for certificates", e);
    }
  }

  private synchronized Issued issued() { // guards issued
    Instant now = clock.instant();
    Issued known =
        issued != null && issued.chain.contains(cluster.get().authorities().get(0)) ? issued : null;
    if (known != null && fits(known.looked, now, NAMES_EVERY)) {
      return known;
    }
    Set<String> called = names.get();
    Issued next =
        known != null && known.names.equals(called) && fits(known.at, now, RENEWED_AFTER)
            ? new Issued(known.chain, called, known.at, now)
            : issue(called, now);
    issued = next;
    return next;
  }

  /** The clock may have been set back, too. */
  private static boolean fits(Instant since, Instant now, Duration atMost) {
    return !now.isBefore(since) && now.isBefore(since.plus(atMost));
  }

  private Issued issue(Set<String> called, Instant now) {
    return new Issued(
        cluster.get().issue(keys.getPublic(), called, now.minus(EARLIER), VALID), called, now, now);
  }

  @Override
  public CertifiedKey get() {
    return new CertifiedKey(keys.getPrivate(), issued().chain);
  }
}
