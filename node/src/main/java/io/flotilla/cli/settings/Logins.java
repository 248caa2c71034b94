package io.flotilla.cli.settings;

import io.flotilla.certs.ClusterFile;
import io.flotilla.certs.NodeTls;
import io.flotilla.certs.NodeTrust;
import io.flotilla.certs.SavedLogin;
import io.flotilla.cli.error.CliException;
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
 * This user's saved credentials for secured clusters. For each server a folder {@code
 * flotilla/logins/HOST_PORT} beside the profiles ({@link SavedLogin}), whose files the user alone
 * can read: {@code ca.pem} and {@code token}. Files that others renew, of a CA, a token or a
 * certificate, are kept as links. {@code flotilla up} adds a copy of {@code cluster.pem}, so that
 * commands work when it was killed and its nodes run on. A token never goes to another server.
 * Stateless but for these files; {@link #renew} may run on a thread of its own.
 */
public final class Logins {

  /** As nodes are told of it: commands in a node's container are an administrator's. */
  public static final String CLUSTER_FILE = "FLOTILLA_SECURITY_CLUSTER_FILE";

  /** The same, for nodes with a certificate of another CA: certificate, key and CA. */
  public static final List<String> NODE_FILES =
      List.of("FLOTILLA_SECURITY_CERTIFICATE", "FLOTILLA_SECURITY_KEY", "FLOTILLA_SECURITY_CA");

  /**
   * What belongs to a server.
   *
   * @param trust recognises its cluster, and never another one
   * @param token asked for at each call; null: the certificate says who calls
   * @param certificate makes a client show one, if there is one
   */
  public record Login(
      NodeTrust trust,
      @Nullable Supplier<String> token,
      UnaryOperator<FlotillaClient.Builder> certificate) {

    /** By a token alone. */
    public Login(NodeTrust trust, Supplier<String> token) {
      this(trust, token, UnaryOperator.identity());
    }

    /** A client builder that is logged in. */
    public FlotillaClient.Builder client(String servers) {
      FlotillaClient.Builder client = FlotillaClient.builder(servers).trust(trust);
      return certificate.apply(token == null ? client : client.token(token));
    }

    /** By which others recognise the cluster. */
    public String fingerprint() {
      return NodeTrust.fingerprint(trust.authorities().get(0));
    }
  }

  private final Map<String, String> environment;

  /** Those of the user to whom the environment belongs. */
  public Logins(Map<String, String> environment) {
    this.environment = environment;
  }

  /** A client builder that is logged in, if this user can be. */
  public FlotillaClient.Builder client(String servers) {
    Login login = find(servers);
    return login == null
        ? FlotillaClient.builder(servers).useSavedLogin(false)
        : login.client(servers);
  }

  /**
   * The login of one of the servers, or the cluster file that the environment names, or the one in
   * the working folder; null: none of them is there.
   */
  public @Nullable Login find(String servers) {
    SavedLogin saved = SavedLogin.find(environment, List.of(servers.split(",", -1)));
    if (saved != null) {
      return saved.isOpen() ? null : login(saved);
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
          NodeTrust.of(own.get(2)),
          null,
          client ->
              client.administrator(NodeTls.of(own.get(0), own.get(1), own.get(2)), userName()));
    }
    Path here = Path.of(ClusterFile.NAME);
    return Files.exists(here) ? administrator(here) : null;
  }

  private static Login login(SavedLogin saved) {
    if (isAdministrator(saved)) {
      return administrator(clusterFile(saved));
    }
    NodeTrust trust = trust(saved);
    return saved.byCertificate()
        ? new Login(trust, null, client -> client.certificate(saved.certificate(), saved.key()))
        : new Login(trust, saved.tokens(trust));
  }

  private static NodeTrust trust(SavedLogin saved) {
    try {
      return saved.trust();
    } catch (IllegalArgumentException e) {
      throw CliException.local(
          "cannot use the saved login",
          String.valueOf(e.getMessage()),
          "run flotilla login again, or flotilla logout");
    }
  }

  private static String userName() {
    return System.getProperty("user.name", "unknown");
  }

  /** That of who has a cluster file. */
  public static Login administrator(Path file) {
    try {
      ClusterFile cluster = ClusterFile.read(file);
      return new Login(NodeTrust.pinned(file), () -> cluster.adminToken(userName(), Instant.now()));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + file, e);
    }
  }

  private SavedLogin of(String server) {
    return SavedLogin.of(environment, server);
  }

  private static Path clusterFile(SavedLogin kept) {
    return kept.folder().resolve(ClusterFile.NAME);
  }

  /** Beside the folder, so that renewing it never disturbs a process that changes the login. */
  private static Path adminToken(SavedLogin kept) {
    return Path.of(kept.folder() + ".admin-token");
  }

  private static Path adminLink(SavedLogin kept) {
    return Path.of("..").resolve(adminToken(kept).getFileName());
  }

  private static boolean isAdministrator(SavedLogin kept) {
    try {
      return Files.readSymbolicLink(kept.token()).equals(adminLink(kept));
    } catch (IOException noLink) {
      return false;
    }
  }

  /** Keeps what a user needs for a server. */
  public void keep(String server, String caPem, String token) throws IOException {
    write(emptied(server, caPem).token(), token + "\n");
  }

  /** Keeps a link to a token's file, which others renew. */
  public void keepTokenFile(String server, String caPem, Path token) throws IOException {
    Files.createSymbolicLink(emptied(server, caPem).token(), token.toAbsolutePath());
  }

  /** Keeps links to the files of a certificate, which others renew. */
  public void keepCertificate(String server, String caPem, Path certificate, Path key)
      throws IOException {
    SavedLogin kept = emptied(server, caPem);
    Files.createSymbolicLink(kept.certificate(), certificate.toAbsolutePath());
    Files.createSymbolicLink(kept.key(), key.toAbsolutePath());
  }

  /** Replaces the CA of a login by a link to a file, which may get a new one. */
  public void keepCaFile(String server, Path ca) throws IOException {
    Files.delete(of(server).ca());
    Files.createSymbolicLink(of(server).ca(), ca.toAbsolutePath());
  }

  private void keepAdministrator(String server) throws IOException {
    SavedLogin kept = emptied(server, ClusterFile.read(clusterFile(of(server))).caPem());
    Files.createSymbolicLink(kept.token(), adminLink(kept));
  }

  private SavedLogin emptied(String server, String caPem) throws IOException {
    SavedLogin kept = of(server);
    clear(kept);
    Files.createDirectories(kept.folder());
    write(kept.ca(), caPem);
    return kept;
  }

  private static boolean clear(SavedLogin kept) throws IOException {
    for (Path file : List.of(kept.token(), kept.certificate(), kept.key())) {
      Files.deleteIfExists(file);
    }
    return Files.deleteIfExists(kept.ca());
  }

  /** Nobody renews the administrator's token: {@code up} was killed. */
  private static boolean isAbandoned(SavedLogin kept) throws IOException {
    return Files.getLastModifiedTime(adminToken(kept))
        .toInstant()
        .isBefore(Instant.now().minusSeconds(30));
  }

  /** Forgets a user's login; answers whether there was anything to forget. */
  public boolean forget(String server) throws IOException {
    SavedLogin kept = of(server);
    if (isAdministrator(kept) && isAbandoned(kept)) {
      ended(server);
      return true;
    }
    boolean forgotten = !isAdministrator(kept) && clear(kept);
    if (forgotten && Files.exists(clusterFile(kept))) {
      keepAdministrator(server);
    }
    return forgotten;
  }

  /**
   * A server of this machine begins: until {@link #ended}, this user is its administrator, unless
   * logged in as somebody else.
   *
   * @param clusterFile null: nobody logs in there
   */
  public void began(String server, @Nullable Path clusterFile) throws IOException {
    ended(server); // One that was killed.
    boolean saved = SavedLogin.find(environment, List.of(server)) != null; // It may be broken.
    if (clusterFile == null && !saved && find(server) == null) {
      return;
    }
    SavedLogin kept = of(server);
    if (Files.exists(kept.folder())) { // For another server, which is reached by this address.
      Files.move(kept.folder(), before(server));
    }
    Files.createDirectories(kept.folder());
    if (clusterFile == null) {
      write(kept.openMark(), "");
    } else {
      write(clusterFile(kept), Files.readString(clusterFile));
      renew(server);
      keepAdministrator(server);
    }
  }

  /** Gives programs a new administrator's token, if the server has begun and not ended. */
  public synchronized void renew(String server) throws IOException { // guards the token's file
    SavedLogin kept = of(server);
    if (Files.exists(clusterFile(kept))) {
      ClusterFile cluster = ClusterFile.read(clusterFile(kept));
      write(adminToken(kept), cluster.adminToken(userName(), Instant.now()) + "\n");
    }
  }

  /** The server has ended: what was kept before it began holds again. */
  public synchronized void ended(String server) throws IOException { // guards the token's file
    SavedLogin kept = of(server);
    if (!Files.exists(kept.openMark()) && !Files.exists(clusterFile(kept))) {
      return;
    }
    clear(kept);
    for (Path file : List.of(clusterFile(kept), adminToken(kept), kept.openMark())) {
      Files.deleteIfExists(file);
    }
    Files.delete(kept.folder());
    if (Files.exists(before(server))) {
      Files.move(before(server), kept.folder());
    }
  }

  private Path before(String server) {
    return of(server + ".before").folder();
  }

  /** Two processes may write one token: {@code up}, and {@code up --node} for a node of it. */
  private static void write(Path file, String text) throws IOException {
    Path next = Path.of(file + ".new-" + ProcessHandle.current().pid());
    Files.deleteIfExists(next);
    Files.createFile(
        next, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    Files.writeString(next, text);
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }
}
