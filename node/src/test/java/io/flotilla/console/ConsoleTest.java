package io.flotilla.console;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.flotilla.console.web.Rights;
import io.flotilla.node.config.FreePorts;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which requests the console serves and which it rejects. Neither needs the cluster. */
class ConsoleTest {
  private static final String JSON = "application/json";

  private final HttpClient client = HttpClient.newHttpClient();
  private final ExecutorService threads = Executors.newFixedThreadPool(2);
  private final List<AutoCloseable> open = new ArrayList<>();
  private int port;

  @BeforeEach
  void serve() throws Exception {
    port = serve(true);
  }

  /** Starts a console whose node is unreachable. Returns the console's port. */
  private int serve(boolean actions) throws Exception {
    int nobody = FreePorts.take();
    return serve(actions, nobody);
  }

  private int serve(boolean actions, int nobody) throws Exception {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    Rights all = Rights.all(() -> bytes -> {});
    Console console =
        new Console(
            new ConsoleOptions(
                7,
                "1.2.3",
                () -> "127.0.0.1:" + nobody,
                List.of("Node-7.Example"),
                actions,
                null,
                (name, token, address, action) -> all,
                all));
    server.createContext("/", console);
    server.setExecutor(threads);
    server.start();
    open.add(() -> server.stop(0));
    open.add(console);
    return server.getAddress().getPort();
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable each : open) {
      each.close();
    }
    threads.shutdownNow();
  }

  private HttpRequest.Builder to(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path)).timeout(SOON);
  }

  private HttpResponse<String> get(String path, String... headers) throws Exception {
    HttpRequest.Builder request = to(path);
    return client.send(
        headers.length == 0 ? request.build() : request.headers(headers).build(),
        BodyHandlers.ofString());
  }

  private HttpResponse<String> post(String path, String type, String body, String... headers)
      throws Exception {
    HttpRequest.Builder request =
        to(path).POST(BodyPublishers.ofString(body)).header("Content-Type", type);
    return client.send(
        headers.length == 0 ? request.build() : request.headers(headers).build(),
        BodyHandlers.ofString());
  }

  /** Returns the status line for this Host header, which an HTTP client does not let us set. */
  private String status(String host) throws Exception {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      OutputStream out = socket.getOutputStream();
      out.write(
          ("GET /nothing HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n")
              .getBytes(StandardCharsets.US_ASCII));
      out.flush();
      return String.valueOf(
          new BufferedReader(
                  new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII))
              .readLine());
    }
  }

  @Test
  void everyResponseHasSecurityHeaders() throws Exception {
    for (String path : List.of("/", "/nothing.js", "/api/nothing")) {
      var headers = get(path).headers();
      assertThat(headers.firstValue("Content-Security-Policy").orElseThrow())
          .startsWith("default-src 'self'")
          .contains("frame-ancestors 'none'");
      assertThat(headers.firstValue("X-Content-Type-Options")).contains("nosniff");
    }
  }

  @Test
  void aForeignHostNameIsRefused() throws Exception {
    assertThat(status("evil.example")).contains(" 421 ");
    assertThat(status("127.0.0.1.evil.example:9096")).contains(" 421 ");
    assertThat(status("")).contains(" 421 ");
    assertThat(status("localhost:9096")).contains(" 404 ");
    assertThat(status("10.1.2.3:9096")).contains(" 404 ");
    assertThat(status("[::1]:9096")).contains(" 404 ");
    assertThat(status("node-7.EXAMPLE")).contains(" 404 ");
  }

  @Test
  void crossSiteRequestsAreRefused() throws Exception {
    String action = "/api/actions/create-topic";
    String topic = "{\"name\":\"orders\"}";
    assertThat(post(action, "text/plain", topic).statusCode()).isEqualTo(415);
    assertThat(post(action, "application/x-www-form-urlencoded", topic).statusCode())
        .isEqualTo(415);
    assertThat(post(action, JSON, topic, "Origin", "http://evil.example").statusCode())
        .isEqualTo(403);
    assertThat(post(action, JSON, topic, "Origin", "null").statusCode()).isEqualTo(403);
    assertThat(post(action, JSON, topic, "Sec-Fetch-Site", "cross-site").statusCode())
        .isEqualTo(403);
    assertThat(get("/api/pages/overview", "Sec-Fetch-Site", "same-site").statusCode())
        .isEqualTo(403);
    assertThat(post(action, JSON, topic, "Origin", "https://proxy.example").body())
        .contains("the Host header is 127.0.0.1:" + port, "proxy_set_header Host $http_host");
    assertThat(get(action).statusCode()).isEqualTo(405);
    // The console's own requests are accepted. Here they go to a node that does not exist.
    var own = post(action, JSON, topic, "Origin", "http://127.0.0.1:" + port);
    assertThat(own.statusCode()).isEqualTo(503);
  }

  @Test
  void actionsAreRefusedWhenOtherMachinesCanReachTheConsole() throws Exception {
    port = serve(false);
    var refused = post("/api/actions/create-topic", JSON, "{\"name\":\"orders\"}");
    assertThat(refused.statusCode()).isEqualTo(403);
    assertThat(refused.body()).contains("http.console.actions");
  }

  @Test
  void aRefusedRequestIsReadToItsEndSoThatTheResponseArrives() throws Exception {
    String body = "\"" + "x".repeat(20 << 20);
    for (int each = 0; each < 20; each++) {
      assertThat(post("/api/actions/publish", JSON, body).body()).contains("more than 2097152");
      assertThat(post("/api/actions/publish", "text/plain", body).statusCode()).isEqualTo(415);
      assertThat(post("/api/pages/overview", JSON, body).statusCode()).isEqualTo(405);
    }
  }

  @Test
  void invalidRequestsAreRefusedWithAClearMessage() throws Exception {
    assertThat(post("/api/actions/create-topic", JSON, "[]").body()).contains("JSON object");
    assertThat(post("/api/actions/publish", JSON, "[" + "{},".repeat(600_000) + "1]").body())
        .contains("Token count");
    assertThat(post("/api/actions/create-topic", JSON, "{").statusCode()).isEqualTo(400);
    assertThat(post("/api/actions/create-topic", JSON, "{\"name\":\"a\",\"partitions\":0}").body())
        .contains("partitions must be a whole number from 1 to 5000");
    assertThat(post("/api/actions/delete-topic", JSON, "{\"name\":\"a\",\"confirm\":\"b\"}").body())
        .contains("type the name");
    assertThat(
            post("/api/actions/move-leader", JSON, "{\"topic\":\"a\",\"partition\":0,\"node\":0}")
                .body())
        .contains("node must be a whole number from 1 to");
    String odd = "{\"name\":\"a\",\"settings\":{\"retention.time\":1e30,\"cleanup\":[]}} more";
    assertThat(post("/api/actions/create-topic", JSON, odd).body()).contains("cleanup must be");
    assertThat(post("/api/actions/dance", JSON, "{}").statusCode()).isEqualTo(404);
    assertThat(post("/api/actions/publish", JSON, "\"" + "x".repeat(3 << 20)).statusCode())
        .isEqualTo(413);
    assertThat(get("/api/events?from=newest").body()).contains("topic is needed");
    assertThat(get("/api/events?topic=a&from=somewhere").statusCode()).isEqualTo(400);
    assertThat(get("/api/events?topic=a&limit=1001").body()).contains("from 1 to 1000");
    assertThat(get("/api/events?topic=a&resume=1").statusCode()).isEqualTo(400);
    assertThat(get("/../../etc/passwd").statusCode()).isEqualTo(404);
    assertThat(
            client
                .send(
                    to("/").method("PUT", BodyPublishers.noBody()).build(), BodyHandlers.ofString())
                .statusCode())
        .isEqualTo(405);
  }

  @Test
  void anUnresponsiveClusterIsReported() throws Exception {
    assertThat(get("/api/pages/overview").statusCode()).isEqualTo(503);
  }

  @Test
  void theNumberOfLiveEventStreamsIsLimited() throws Exception {
    List<Socket> followers = new ArrayList<>();
    // This socket accepts connections but never answers.
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = serve(true, silent.getLocalPort());
      String last = "";
      for (int i = 0; i <= 8 && !last.contains("503"); i++) {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        followers.add(socket);
        socket
            .getOutputStream()
            .write(
                "GET /api/events?topic=a&live=true HTTP/1.1\r\nHost: localhost\r\n\r\n"
                    .getBytes(StandardCharsets.US_ASCII));
        last =
            String.valueOf(
                new BufferedReader(
                        new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII))
                    .readLine());
      }
      assertThat(last).contains(" 503 ");
    } finally {
      for (Socket socket : followers) {
        socket.close();
      }
    }
  }

  @Test
  void filesAreRevalidatedByTheirETag() throws Exception {
    HttpResponse<String> page = get("/");
    if (page.statusCode() == 404) {
      assertThat(page.body()).contains("built without its console");
      return;
    }
    assertThat(page.headers().firstValue("Cache-Control")).contains("no-cache");
    String tag = page.headers().firstValue("ETag").orElseThrow();
    assertThat(get("/", "If-None-Match", tag).statusCode()).isEqualTo(304);
    String script = page.body().replaceFirst("(?s).*src=\"\\./(assets/[^\"]+)\".*", "$1");
    HttpResponse<String> packed = get("/" + script, "Accept-Encoding", "gzip");
    assertThat(packed.headers().firstValue("Cache-Control").orElseThrow()).contains("immutable");
    assertThat(packed.headers().firstValue("Content-Encoding")).contains("gzip");
    assertThat(page.body()).doesNotContain("http://", "https://");
  }
}
