package io.flotilla.certs;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.net.Socket;
import java.nio.file.Path;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * The certificate that this side of a connection presents, and its key. They are looked up for each
 * handshake, so both can be replaced without a restart. A handshake first chooses an alias, then
 * requests its certificate and its key. So that the two always match, each pair has its own alias,
 * and the last few pairs are kept. A handshake asks for one type of key after another. It always
 * gets the pair of its first request, or a change from RSA to EC between two requests would fail
 * it. Thread-safe.
 */
public final class TlsKeys extends X509ExtendedKeyManager {

  private static final int KEPT = 4;

  private final Supplier<CertifiedKey> source;

  @GuardedBy("this")
  private final Map<String, CertifiedKey> byAlias = new HashMap<>();

  @GuardedBy("this")
  private final Map<Object, String> aliasByConnection = new WeakHashMap<>();

  @GuardedBy("this")
  private int newest;

  public TlsKeys(Supplier<CertifiedKey> source) {
    this.source = source;
  }

  /** The certificate and key in two PEM files, which are reloaded when they change. */
  public static TlsKeys of(Path certificate, Path key) {
    return new TlsKeys(
        new WatchedFiles<>(
            texts -> CertifiedKey.parse(texts.get(0), texts.get(1)), certificate, key));
  }

  /** The current certificate, followed by its issuers. */
  public List<X509Certificate> chain() {
    return source.get().chain();
  }

  private synchronized @Nullable String alias(@Nullable Object connection, String... types) {
    String alias =
        connection == null
            ? newestAlias()
            : aliasByConnection.computeIfAbsent(connection, first -> newestAlias());
    String algorithm = chosen(alias).key().getAlgorithm();
    return Arrays.stream(types).anyMatch(type -> type.startsWith(algorithm)) ? alias : null;
  }

  private synchronized String newestAlias() {
    CertifiedKey now = source.get();
    if (!now.equals(byAlias.get(Integer.toString(newest)))) {
      byAlias.put(Integer.toString(++newest), now);
      byAlias.remove(Integer.toString(newest - KEPT));
    }
    return Integer.toString(newest);
  }

  private String[] aliases(String type) {
    return Stream.ofNullable(alias(null, type)).toArray(String[]::new);
  }

  private synchronized CertifiedKey chosen(String alias) {
    return Objects.requireNonNullElseGet(byAlias.get(alias), source);
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return chosen(alias).key();
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return chosen(alias).chain().toArray(X509Certificate[]::new);
  }

  @Override
  public String[] getClientAliases(String type, Principal[] issuers) {
    return aliases(type);
  }

  @Override
  public String[] getServerAliases(String type, Principal[] issuers) {
    return aliases(type);
  }

  @Override
  public @Nullable String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
    return alias(socket, types);
  }

  @Override
  public @Nullable String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
    return alias(socket, type);
  }

  @Override
  public @Nullable String chooseEngineClientAlias(
      String[] types, Principal[] issuers, SSLEngine engine) {
    return alias(engine, types);
  }

  @Override
  public @Nullable String chooseEngineServerAlias(
      String type, Principal[] issuers, SSLEngine engine) {
    return alias(engine, type);
  }
}
