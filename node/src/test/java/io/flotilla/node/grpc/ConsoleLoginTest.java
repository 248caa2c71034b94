package io.flotilla.node.grpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.flotilla.client.FlotillaClient;
import io.flotilla.node.config.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests browsers that use a secured node's console from another address than the node's. */
class ConsoleLoginTest {

  private static final int CONSOLE = FreePorts.take();
  private static final int STRANGERS = 4;
  private static final String BROWSER = "127.0.0.7";
  private static final Logger AUDIT = (Logger) LoggerFactory.getLogger("flotilla.audit");
  private static final Queue<String> LINES = new ConcurrentLinkedQueue<>();

  @TempDir static Path folder;
  private static SecuredNodes nodes;
  private static SSLContext tls;

  @BeforeAll
  static void start() throws Exception {
    Map<String, String> web =
        Map.of("http.port", "" + FreePorts.take(), "http.console.port", "" + CONSOLE);
    nodes = SecuredNodes.of(1, folder, id -> web);
    tls = SSLContext.getInstance("TLS");
    tls.init(null, new TrustManager[] {nodes.cluster.trust()}, null);
    var lines =
        new AppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent line) {
            LINES.add(line.getFormattedMessage().replace("\"", ""));
          }
        };
    lines.setName("lines");
    lines.start();
    AUDIT.setLevel(Level.INFO);
    AUDIT.setAdditive(false);
    AUDIT.addAppender(lines);
  }

  @AfterAll
  static void stop() {
    AUDIT.detachAppender("lines");
    AUDIT.setLevel(null);
    AUDIT.setAdditive(true);
    nodes.close();
  }

  private static String user(String name, String... roles) throws IOException {
    try (FlotillaClient admin = nodes.admin()) {
      return admin.access().createUser(name, List.of(roles), List.of());
    }
  }

  /** The status of the answer. */
  private static int logIn(String name, String token) throws IOException {
    return logIn(name, token, BROWSER);
  }

  private static int logIn(String name, String token, String from) throws IOException {
    return request("GET /api/pages/nodes", name, token, from);
  }

  private static int request(String line, String name, String token, String from)
      throws IOException {
    String login = Base64.getEncoder().encodeToString((name + ":" + token).getBytes(UTF_8));
    String request = line + " HTTP/1.0\r\nHost: localhost\r\nAuthorization: Basic " + login;
    try (Socket socket =
        tls.getSocketFactory().createSocket("127.0.0.1", CONSOLE, InetAddress.getByName(from), 0)) {
      socket.getOutputStream().write((request + "\r\n\r\n").getBytes(UTF_8));
      String answer = new String(socket.getInputStream().readNBytes(12), UTF_8);
      return Integer.parseInt(answer.substring("HTTP/1.1 ".length()));
    }
  }

  /** An unknown token with a valid checksum. */
  private static String invented(int number) {
    String token = "flt_%010d_%s".formatted(number, "x".repeat(50));
    CRC32 crc = new CRC32();
    crc.update(token.getBytes(UTF_8));
    return token + "%7s".formatted(Long.toString(crc.getValue(), 36)).replace(' ', '0');
  }

  @Test
  void loginsAndRefusalsAreAuditedWithTheAddressOfTheBrowser() throws IOException {
    String anna = user("anna", "viewer");
    String bruno = user("bruno");

    assertThat(logIn("anna", anna)).isEqualTo(200);
    assertThat(logIn("anna", anna)).isEqualTo(200);
    assertThat(logIn("anna", bruno)).isEqualTo(401);
    assertThat(logIn("bruno", bruno)).isEqualTo(403);
    assertThat(logIn("anna", "guess")).isEqualTo(401);

    String from = ",address:" + BROWSER + ",method:Console";
    assertThat(String.join("\n", LINES))
        .containsOnlyOnce("login,user:anna" + from)
        .contains(
            "refused,user:bruno" + from + ",reason:UNAUTHENTICATED",
            "refused,user:bruno" + from + ",reason:PERMISSION_DENIED",
            "refused,user:"
                + from
                + ",reason:UNAUTHENTICATED,message:the token is not a Flotilla token");
  }

  @Test
  void anActionIsAuditedWithTheAddressOfTheBrowser() throws IOException {
    request("POST /api/actions/delete-topic", "dora", user("dora", "admin"), BROWSER);
    assertThat(String.join("\n", LINES))
        .contains("console-action,user:dora,address:" + BROWSER + ",method:delete-topic");
  }

  @Test
  void anAddressThatHasANameIsAuditedAsAnAddress() throws IOException {
    assertThat(logIn("carla", user("carla", "viewer"), "127.0.0.1")).isEqualTo(200);
    assertThat(String.join("\n", LINES)).contains("login,user:carla,address:127.0.0.1,");
  }

  @Test
  void invalidTokensFromOthersDoNotBlockValidLogins() throws IOException {
    List<String> tokens = List.of(user("u0", "viewer"), user("u1", "viewer"), user("u2", "admin"));
    AtomicInteger tried = new AtomicInteger();
    ExecutorService strangers = Executors.newFixedThreadPool(STRANGERS);
    Callable<Void> stranger =
        () -> {
          while (!strangers.isShutdown()) {
            logIn("mallory", invented(tried.incrementAndGet()));
          }
          return null;
        };
    try {
      for (int i = 0; i < STRANGERS; i++) {
        var unused = strangers.submit(stranger);
      }
      await().atMost(Duration.ofSeconds(60)).until(() -> tried.get() > 3 * STRANGERS);

      for (int i = 0; i < tokens.size(); i++) {
        assertThat(logIn("u" + i, tokens.get(i))).isEqualTo(200);
      }
      assertThat(String.join("\n", LINES)).contains("reason:THROTTLED");
    } finally {
      strangers.shutdown();
      await().atMost(Duration.ofSeconds(60)).until(strangers::isTerminated);
    }
  }
}
