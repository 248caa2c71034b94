package io.flotilla.certs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What {@code flotilla login} or {@code flotilla up} has saved for one server. The Java client and
 * the command line both read it here. Never writes. Immutable.
 *
 * @param folder {@code flotilla/logins/HOST_PORT} among the user's settings; need not exist
 */
public record SavedLogin(Path folder) {

  /** The folder with Flotilla's settings, of the user to whom the environment belongs. */
  public static Path settings(Map<String, String> environment) {
    String config = environment.getOrDefault("XDG_CONFIG_HOME", "");
    String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
    return (config.isEmpty() ? Path.of(home, ".config") : Path.of(config)).resolve("flotilla");
  }

  /** Where the login of a server belongs. This machine has many names, and one login. */
  public static SavedLogin of(Map<String, String> environment, String server) {
    String name = server.strip().replaceFirst("^(localhost|\\[::1]):", "127.0.0.1:");
    return new SavedLogin(settings(environment).resolve("logins").resolve(name.replace(':', '_')));
  }

  /**
   * That of the first server which has a login or {@link #isOpen is open}. Null: there is none, or
   * the user has no home that can be read.
   */
  public static @Nullable SavedLogin find(Map<String, String> environment, List<String> servers) {
    try {
      return servers.stream()
          .map(server -> of(environment, server))
          .filter(login -> login.hasCa() || login.isOpen())
          .findFirst()
          .orElse(null);
    } catch (InvalidPathException e) {
      return null; // Such as a home with letters that the locale lacks.
    }
  }

  /** The certificates of the cluster's CA. */
  public Path ca() {
    return folder.resolve("ca.pem");
  }

  /** A link whose file is gone counts: that login must fail, and not give way to plain text. */
  private boolean hasCa() {
    return Files.exists(ca(), LinkOption.NOFOLLOW_LINKS);
  }

  /** The user's token, unless the login is {@link #byCertificate}. */
  public Path token() {
    return folder.resolve("token");
  }

  /** The user's certificate. */
  public Path certificate() {
    return folder.resolve("certificate.pem");
  }

  /** The key of that certificate. */
  public Path key() {
    return folder.resolve("key.pem");
  }

  /** An empty file, by which {@code flotilla up} marks its open nodes. */
  public Path openMark() {
    return folder.resolve("open");
  }

  /** Nobody logs in there. */
  public boolean isOpen() {
    return Files.exists(openMark()) && !hasCa();
  }

  /** A certificate says who calls, and there is no token. */
  public boolean byCertificate() {
    return Files.isSymbolicLink(key());
  }

  /**
   * Trusts the cluster of this login, and never one that is saved here later.
   *
   * @throws IllegalArgumentException when the CA cannot be read
   */
  public NodeTrust trust() {
    if (hasCa() && !Files.exists(ca())) {
      throw new IllegalArgumentException(
          ca() + " links to the file of flotilla login --ca-file, which is gone");
    }
    return NodeTrust.pinned(ca());
  }

  /**
   * Reads the token each time it is asked. While the file is gone the last token stays, so that a
   * program outlives a restart of {@code flotilla up}. Fails with an IllegalStateException while
   * the folder has the login of another cluster: one whose CAs are all different.
   *
   * @param trust from {@link #trust}: that of the connections which carry these tokens
   */
  public Supplier<String> tokens(NodeTrust trust) {
    AtomicReference<String> last = new AtomicReference<>();
    return () -> {
      try {
        String now = Files.readString(token());
        if (Collections.disjoint(Pem.certificates(Files.readString(ca())), trust.authorities())) {
          throw new IllegalStateException(NodeTrust.OTHER_CLUSTER);
        }
        last.set(now);
        return now;
      } catch (IOException | GeneralSecurityException e) {
        String before = last.get();
        if (before == null) {
          throw new IllegalStateException("cannot read the saved login: " + e, e);
        }
        return before;
      }
    };
  }
}
