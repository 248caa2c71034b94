package io.flotilla.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.flotilla.ca.ClusterFile;
import io.flotilla.certs.NodeTrust;
import io.flotilla.cli.Main;
import io.flotilla.cli.output.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests the chart's first container against a fake Kubernetes API server. */
class CertsSecretTest {

  static final String EXAMPLE = "flotilla certs secret prod-flotilla-cluster";
  private static final String PASSWORD = "of-no-use";

  @TempDir Path folder;
  private final Map<String, JsonNode> secrets = new ConcurrentHashMap<>();

  @Test
  void theFirstPodCreatesTheSecretAndOthersLeaveItAlone() throws Exception {
    Files.writeString(folder.resolve("namespace"), "events");
    Files.writeString(folder.resolve("token"), "allowed\n");
    HttpsServer api = apiServer();
    try {
      assertThat(pod("first", api, EXAMPLE)).contains("is created").endsWith("exit 0");
      assertThat(pod("second", api, EXAMPLE + " -o json")).contains("false").endsWith("exit 0");
      JsonNode secret = Objects.requireNonNull(secrets.get("prod-flotilla-cluster"));
      Path first = folder.resolve("first");
      assertThat(first).hasContent(secret.path("cluster.pem").asString());
      assertThat(secret.path("metrics-token").asString())
          .isEqualTo(ClusterFile.read(first).metricsToken());

      Files.writeString(folder.resolve("token"), "other");
      assertThat(pod("forbidden", api, EXAMPLE))
          .contains("403: secrets is forbidden")
          .doesNotEndWith("exit 0");

      Files.writeString(folder.resolve("namespace"), "unknown"); // The answer is a page of HTML.
      assertThat(pod("lost", api, EXAMPLE)).contains("cannot create the Secret").endsWith("exit 1");

      Files.writeString(folder.resolve("ca.crt"), ClusterFile.read(first).caPem());
      assertThat(pod("misled", api, EXAMPLE)).contains("cannot create").doesNotContain("forbidden");
    } finally {
      api.stop(0);
    }
  }

  private String pod(String name, HttpsServer api, String command) throws IOException {
    ClusterFile.create(Instant.now()).write(folder.resolve(name));
    List<String> words = new ArrayList<>(new HelpExample(command).words());
    words.addAll(List.of("--file=" + folder.resolve(name), "--account=" + folder));
    Map<String, String> environment =
        Map.of(
            "KUBERNETES_SERVICE_HOST",
            "127.0.0.1",
            "KUBERNETES_SERVICE_PORT",
            String.valueOf(api.getAddress().getPort()));
    ByteArrayOutputStream said = new ByteArrayOutputStream();
    Terminal terminal = new Terminal(InputStream.nullInputStream(), said, said, "", environment);
    int code = Main.run(words.toArray(String[]::new), terminal);
    return said.toString(StandardCharsets.UTF_8) + "exit " + code;
  }

  private HttpsServer apiServer() throws Exception {
    ProcessBuilder keytool =
        new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    String options = "-genkeypair -keyalg EC -alias api -dname CN=api -ext san=ip:127.0.0.1";
    keytool
        .command()
        .addAll(List.of((options + " -keystore keys -storepass " + PASSWORD).split(" ")));
    assertThat(keytool.directory(folder.toFile()).start().waitFor()).isZero();
    KeyStore store = KeyStore.getInstance(folder.resolve("keys").toFile(), PASSWORD.toCharArray());
    Files.writeString(
        folder.resolve("ca.crt"), NodeTrust.pem((X509Certificate) store.getCertificate("api")));
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(store, PASSWORD.toCharArray());
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
    HttpsServer api =
        HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    api.setHttpsConfigurator(new HttpsConfigurator(tls));
    api.createContext("/api/v1/namespaces/events/secrets", this::create);
    api.start();
    return api;
  }

  private void create(HttpExchange call) throws IOException {
    try (call) {
      JsonNode secret = JsonMapper.shared().readTree(call.getRequestBody());
      if ("Bearer allowed".equals(call.getRequestHeaders().getFirst("Authorization"))) {
        JsonNode before =
            secrets.putIfAbsent(secret.at("/metadata/name").asString(), secret.get("stringData"));
        call.sendResponseHeaders(before == null ? 201 : 409, 0);
      } else {
        call.sendResponseHeaders(403, 0);
        call.getResponseBody()
            .write("{\"message\": \"secrets is forbidden\"}".getBytes(StandardCharsets.UTF_8));
      }
    }
  }
}
