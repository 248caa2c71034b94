package io.flotilla.cli.settings;

import io.flotilla.certs.ClusterFile;
import io.flotilla.certs.NodeTls;
import io.flotilla.certs.NodeTrust;
import io.flotilla.client.FlotillaClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * What this user needs to talk to secured clusters. For each server a folder {@code
 * flotilla/logins/HOST_PORT} beside the profiles, readable for the user alone: {@code ca.pem} and
 * {@code token}, or a copy of the cluster's own {@code cluster.pem}. Files that others renew, of a
 * CA, a token or a certificate, are kept as links. A token never goes to another server. Stateless
 * but for these files.
 */
public final class Logins {

  /** As nodes are told of it: commands in a node's container are an administrator's. */
  public static final String CLUSTER_FILE = "FLOTILLA_SECURITY_CLUSTER_FILE";

  /** The same, for nodes with a certificate of another CA: certificate, key and CA. */
  public static final List<String> NODE_FILES =
      List.of("FLOTILLA_SECURITY_CERTIFICATE", "FLOTILLA_SECURITY_KEY", "FLOTILLA_SECURITY_CA");

  private static final String CERTIFICATE = "certificate.pem";
  private static final String KEY = "key.pem";
  private static final String CA = "ca.pem";
  private static final String TOKEN = "token";

  /** An empty file: nobody logs in there. */
  private static final String OPEN = "open";

  /**
   * What belongs to a server.
   *
   * @param ca file with the certificate of its cluster's CA
   * @param token asked for at each call; null: the certificate says who calls
   * @param certificate makes a client show one, if there is one
   */
  public record Login(
      Path ca,
      @Nullable Supplier<String> token,
      UnaryOperator<FlotillaClient.Builder> certificate) {

    /** By a token alone. */
    public Login(Path ca, Supplier<String> token) {
      this(ca, token, UnaryOperator.identity());
    }

    /** A client builder that is logged in. */
    public FlotillaClient.Builder client(String servers) {
      FlotillaClient.Builder client = FlotillaClient.builder(servers).trust(ca);
      return certificate.apply(token == null ? client : client.token(token));
    }

    /** By which others recognise the cluster. */
    public String fingerprint() {
      return NodeTrust.fingerprint(NodeTrust.of(ca).authorities().get(0));
    }
  }

  private final Map<String, String> environment;
  private final Path folder;

  /** Those of the user to whom the environment belongs. */
  public Logins(Map<String, String> environment) {
    this.environment = environment;
    this.folder = Profiles.folder(environment).resolve("logins");
  }

  /** A client builder that is logged in, if this user can be. */
  public FlotillaClient.Builder client(String servers) {
    Login login = find(servers);
    return login == null ? FlotillaClient.builder(servers) : login.client(servers);
  }

  /**
   * The login of one of the servers, or the cluster file that the environment names, or the one in
   * the working folder; null: none of them is there.
   */
  public @Nullable Login find(String servers) {
    for (String server : servers.split(",", -1)) {
      Path kept = of(server);
      if (Files.exists(kept.resolve(CA))) {
        return Files.isSymbolicLink(kept.resolve(KEY))
            ? new Login(
                kept.resolve(CA),
                null,
                client -> client.certificate(kept.resolve(CERTIFICATE), kept.resolve(KEY)))
            : new Login(kept.resolve(CA), () -> read(kept.resolve(TOKEN)));
      }
      if (Files.exists(kept.resolve(ClusterFile.NAME))) {
        return administrator(kept.resolve(ClusterFile.NAME));
      }
      if (Files.exists(kept.resolve(OPEN))) {
        return null;
      }
    }
    String named = environment.getOrDefault(CLUSTER_FILE, "");
    if (!named.isEmpty()) {
      return administrator(Path.of(named));
    }
    List<Path> own =
        NODE_FILES.stream()
            .map(name -> environment.getOrDefault(name, ""))
            .filter(file -> !file.isEmpty())
            .map(Path::of)
            .toList();
    if (own.size() == NODE_FILES.size()) {
      return new Login(
          own.get(2),
          null,
          client ->
              client.administrator(NodeTls.of(own.get(0), own.get(1), own.get(2)), userName()));
    }
    Path here = Path.of(ClusterFile.NAME);
    return Files.exists(here) ? administrator(here) : null;
  }

  private static String userName() {
    return System.getProperty("user.name", "unknown");
  }

  /** That of who has a cluster file. */
  public static Login administrator(Path file) {
    try {
      ClusterFile cluster = ClusterFile.read(file);

      return new Login(file, () -> cluster.adminToken(userName(), Instant.now()));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + file, e);
    }
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + file, e);
    }
  }

  /** This machine has many names. */
  private Path of(String server) {
    String name = server.strip().replaceFirst("^(localhost|\\[::1]):", "127.0.0.1:");
    return folder.resolve(name.replace(':', '_'));
  }

  /** Keeps what a user needs for a server. */
  public void keep(String server, String caPem, String token) throws IOException {
    write(emptied(server, caPem).resolve(TOKEN), token + "\n");
  }

  /** Keeps a link to a token's file, which others renew. */
  public void keepTokenFile(String server, String caPem, Path token) throws IOException {
    Files.createSymbolicLink(emptied(server, caPem).resolve(TOKEN), token.toAbsolutePath());
  }

  /** Keeps links to the files of a certificate, which others renew. */
  public void keepCertificate(String server, String caPem, Path certificate, Path key)
      throws IOException {
    Path kept = emptied(server, caPem);
    Files.createSymbolicLink(kept.resolve(CERTIFICATE), certificate.toAbsolutePath());
    Files.createSymbolicLink(kept.resolve(KEY), key.toAbsolutePath());
  }

  /** Replaces the CA of a login by a link to a file, which may get a new one. */
  public void keepCaFile(String server, Path ca) throws IOException {
    Files.delete(of(server).resolve(CA));
    Files.createSymbolicLink(of(server).resolve(CA), ca.toAbsolutePath());
  }

  private Path emptied(String server, String caPem) throws IOException {
    forget(server);
    Path kept = Files.createDirectories(of(server));
    write(kept.resolve(CA), caPem);
    return kept;
  }

  /** Forgets that; answers whether there was anything to forget. */
  public boolean forget(String server) throws IOException {
    for (String name : List.of(TOKEN, CERTIFICATE, KEY)) {
      Files.deleteIfExists(of(server).resolve(name));
    }
    return Files.deleteIfExists(of(server).resolve(CA));
  }

  /**
   * A server of this machine begins: until {@link #ended}, this user is its administrator, unless
   * logged in as somebody else.
   *
   * @param clusterFile null: nobody logs in there
   */
  public void began(String server, @Nullable Path clusterFile) throws IOException {
    ended(server); // One that was killed.
    if (clusterFile == null && find(server) == null) {
      return;
    }
    if (Files.exists(of(server))) { // For another server, which is reached by this address.
      Files.move(of(server), before(server));
    }
    Files.createDirectories(of(server));
    if (clusterFile == null) {
      write(of(server).resolve(OPEN), "");
    } else {
      write(of(server).resolve(ClusterFile.NAME), Files.readString(clusterFile));
    }
  }

  /** The server has ended: what was kept before it began holds again. */
  public void ended(String server) throws IOException {
    Path kept = of(server);
    if (!Files.exists(kept.resolve(OPEN)) && !Files.exists(kept.resolve(ClusterFile.NAME))) {
      return;
    }
    for (String name : new String[] {CA, TOKEN, CERTIFICATE, KEY, ClusterFile.NAME, OPEN}) {
      Files.deleteIfExists(kept.resolve(name));
    }
    Files.delete(kept);
    if (Files.exists(before(server))) {
      Files.move(before(server), kept);
    }
  }

  private Path before(String server) {
    return of(server + ".before");
  }

  private static void write(Path file, String text) throws IOException {
    Path next = file.resolveSibling(file.getFileName() + ".new");
    Files.deleteIfExists(next);
    Files.createFile(
        next, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    Files.writeString(next, text);
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }
}
