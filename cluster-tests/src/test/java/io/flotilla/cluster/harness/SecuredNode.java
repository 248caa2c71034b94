package io.flotilla.cluster.harness;

import static io.flotilla.junit.Timeouts.SOON;

import io.flotilla.ca.ClusterFile;
import io.flotilla.client.FlotillaClient;
import io.grpc.Grpc;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/**
 * A node of {@code flotilla up --dev --secure}. It encrypts connections and requires a token from
 * every client. Not thread-safe.
 *
 * @param server its address
 * @param clusterFile the file that gives its holder administrator rights
 * @param ca a file for clients, with the certificate of its CA
 */
public record SecuredNode(String server, Path clusterFile, Path ca, Typed process)
    implements AutoCloseable {

  /** The first command in a clone runs Maven. */
  private static final Duration BUILD_MAX = Duration.ofMinutes(5);

  /**
   * Starts it and waits for it.
   *
   * @param settings the folder of the user who starts it, where its login is kept
   */
  public static SecuredNode start(Path settings, Map<String, String> environment, String... options)
      throws IOException {
    try (Typed build = Typed.in(settings, environment, "flotilla prepare")) {
      var unused = build.awaitEnd(BUILD_MAX); // If it fails, the next command reports why.
    }
    Typed process =
        Typed.in(settings, environment, "flotilla up --dev --secure " + String.join(" ", options));
    String server = process.awaitLine("ready: ", SOON).split(" +", 3)[1];
    process.awaitLine("login: flotilla user create ", SOON); // Also the console's login.
    String login = "flotilla/logins/" + server.replace("localhost:", "127.0.0.1_");
    Path file = settings.resolve(login).resolve(ClusterFile.NAME);
    Path ca = Files.writeString(settings.resolve("ca.pem"), ClusterFile.read(file).caPem());
    return new SecuredNode(server, file, ca, process);
  }

  public static SecuredNode start(Path settings) throws IOException {
    return with(settings, Map.of());
  }

  /** Starts it on free ports, with these extra variables and options. */
  public static SecuredNode with(Path settings, Map<String, String> variables, String... options)
      throws IOException {
    Map<String, String> environment = new HashMap<>(variables);
    environment.putAll(
        Map.of(
            "FLOTILLA_BASE_PORT", "0", // Any free ports.
            "FLOTILLA_JAVA_OPTS",
                (System.getProperty("flotilla.node.java-opts", "")
                        + " "
                        + variables.getOrDefault("FLOTILLA_JAVA_OPTS", ""))
                    .strip(),
            "XDG_CONFIG_HOME", settings.toString()));
    return start(settings, environment, options);
  }

  /** A client with administrator rights. */
  public FlotillaClient client() {
    try {
      ClusterFile cluster = ClusterFile.read(clusterFile);
      return FlotillaClient.builder(server)
          .trust(ca)
          .token(() -> cluster.adminToken("test", Instant.now()))
          .build();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A connection for stubs, whose calls have this token. */
  public ManagedChannelBuilder<?> channel(String token) {
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + token);
    try {
      var tls =
          TlsChannelCredentials.newBuilder().trustManager(ClusterFile.read(clusterFile).trust());
      return Grpc.newChannelBuilder(server, tls.build())
          .intercept(MetadataUtils.newAttachHeadersInterceptor(headers));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    process.close();
  }
}
