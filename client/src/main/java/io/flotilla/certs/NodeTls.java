package io.flotilla.certs;

import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The certificate with which a node encrypts connections to clients and other nodes: from a cluster
 * file, or from another CA. The files may be replaced while it runs. Thread-safe.
 *
 * @param cluster the cluster's own CA; null: the certificate is of another one
 * @param keys the node's own certificate
 * @param trust recognises the other nodes
 * @param fault why the files are not used as they are now; empty when they are
 */
public record NodeTls(
    @Nullable Supplier<ClusterFile> cluster,
    TlsKeys keys,
    NodeTrust trust,
    Supplier<String> fault) {

  /** With this and a name as its token, who shows a node's certificate is an administrator. */
  public static final String KEY_HOLDER = "flotilla-key-holder.";

  private static final Pattern NAME = Pattern.compile("node(\\.[a-z0-9-]+)?\\.flotilla");

  private record Own(ClusterFile file, Authorities authorities) {}

  private record Foreign(CertifiedKey key, Authorities authorities) {}

  /**
   * The node issues its certificates by a cluster file.
   *
   * @param names DNS names and addresses under which the node is called now
   * @throws IllegalArgumentException when the file cannot be used
   */
  public static NodeTls issued(Path clusterFile, Supplier<Set<String>> names, Clock clock) {
    WatchedFiles<Own> files = new WatchedFiles<>(texts -> own(texts.get(0)), clusterFile);
    Supplier<ClusterFile> cluster = () -> files.get().file;
    return new NodeTls(
        cluster,
        new TlsKeys(new IssuedCertificate(cluster, names, clock)),
        new NodeTrust(() -> files.get().authorities, NodeTrust.NODE),
        files::fault);
  }

  private static Own own(String text) throws GeneralSecurityException {
    ClusterFile file = ClusterFile.parse(text);
    file.demandMatch();
    return new Own(file, Authorities.of(file.authorities()));
  }

  /**
   * The node has a certificate of another CA. Nodes are those with the same name of the form {@code
   * node.flotilla} or {@code node.NAME.flotilla}.
   *
   * @throws IllegalArgumentException when the files cannot be used
   */
  public static NodeTls of(Path certificate, Path key, Path ca) {
    String name = new WatchedFiles<>(texts -> name(texts.get(0)), certificate).get();
    WatchedFiles<Foreign> files =
        new WatchedFiles<>(texts -> foreign(texts, name), certificate, key, ca);
    return new NodeTls(
        null,
        new TlsKeys(() -> files.get().key),
        new NodeTrust(() -> files.get().authorities, name),
        files::fault);
  }

  private static String name(String certificate) throws GeneralSecurityException {
    List<String> all =
        NodeTrust.names(Pem.someCertificates(certificate).get(0), NodeTrust.DNS_NAME);
    List<String> fitting = all.stream().filter(NAME.asMatchPredicate()).toList();
    if (fitting.size() != 1) {
      throw new IllegalArgumentException(
          "a node's certificate needs one DNS name node.flotilla or node.NAME.flotilla; this one"
              + " has "
              + all);
    }
    return fitting.get(0);
  }

  /** Refuses what other nodes with the same CA would refuse. */
  private static Foreign foreign(List<String> texts, String name) throws GeneralSecurityException {
    CertifiedKey own = CertifiedKey.parse(texts.get(0), texts.get(1));
    Authorities authorities = Authorities.of(Pem.someCertificates(texts.get(2)));
    X509Certificate[] shown = own.chain().toArray(X509Certificate[]::new);
    try {
      NodeTrust trust = new NodeTrust(() -> authorities, name);
      trust.checkServerTrusted(shown, Authorities.ANY_EXCHANGE);
      trust.checkClientTrusted(shown, Authorities.ANY_EXCHANGE);
    } catch (CertificateException e) {
      throw new CertificateException(
          "the CA must have signed the certificate, for servers and for clients: " + e.getMessage(),
          e);
    }
    // The CA is sent along: flotilla login learns it so.
    Stream<X509Certificate> root =
        authorities.certificates().stream()
            .filter(ca -> signs(ca, shown[shown.length - 1]))
            .limit(1);
    return new Foreign(
        new CertifiedKey(own.key(), Stream.concat(own.chain().stream(), root).distinct().toList()),
        authorities);
  }

  private static boolean signs(X509Certificate ca, X509Certificate certificate) {
    try {
      certificate.verify(ca.getPublicKey());
      return true;
    } catch (GeneralSecurityException no) {
      return false;
    }
  }
}
