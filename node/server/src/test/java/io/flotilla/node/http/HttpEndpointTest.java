package io.flotilla.node.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import io.flotilla.node.budget.Budget;
import io.flotilla.node.config.ConsoleConfig;
import io.flotilla.node.config.FreePorts;
import io.flotilla.node.config.HttpConfig;
import io.flotilla.node.metrics.Metric;
import io.flotilla.node.metrics.NodeMeters;
import io.flotilla.node.model.Time;
import io.flotilla.node.security.NodeSecurity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the HTTP endpoints that an orchestrator and Prometheus call. */
class HttpEndpointTest {

  private static final Duration IN_TIME = Duration.ofSeconds(10);

  private final AtomicReference<String> notReady = new AtomicReference<>("starting");
  private final NodeMeters meters = new NodeMeters();
  private final HttpClient client = HttpClient.newHttpClient();
  private final Budget budget =
      new Budget(new Budget.Limits(64 << 20, 9, 2, 2), meters, Time.SYSTEM);
  private int port;
  private HttpEndpoint endpoint;

  @BeforeEach
  void listen() throws IOException {
    port = FreePorts.take();
    endpoint =
        new HttpEndpoint(
            new HttpConfig("127.0.0.1", port, ConsoleConfig.defaults()),
            notReady::get,
            meters::scrape,
            null,
            null,
            NodeSecurity.none(),
            budget);
    endpoint.start();
  }

  @AfterEach
  void close() {
    endpoint.close();
    budget.close();
    meters.close();
  }

  private HttpResponse<String> call(String method, String path) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .method(method, HttpRequest.BodyPublishers.noBody())
            .timeout(IN_TIME)
            .build();
    return client.send(request, BodyHandlers.ofString());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "GET /li",
        "GET /live HTTP/1.1\r\n\r\n",
        "POST / HTTP/1.1\r\nContent-Length: 9\r\n\r\n"
      })
  void probesGetThroughAnyNumberOfOpenConnections(String sent) throws Exception {
    List<Socket> open = new ArrayList<>();
    try {
      for (int i = 0; i < 150; i++) {
        open.add(send(sent));
      }

      assertThat(call("GET", "/live").statusCode()).isEqualTo(200);
    } finally {
      for (Socket socket : open) {
        socket.close();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "GET /live HTTP/1.0, 200 OK",
    "GET /% HTTP/1.1, 400 Bad",
    "GET a:b HTTP/1.1, 400 Bad",
    "hello, 400 Bad"
  })
  void oldAndMalformedRequestsGetAResponseAndAreClosed(String line, String status)
      throws Exception {
    try (Socket socket = send(line + "\r\n\r\n")) {
      assertThat(socket.getInputStream()).asString(StandardCharsets.UTF_8).contains(status);
    }
  }

  private Socket send(String text) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout((int) IN_TIME.toMillis());
    socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
    return socket;
  }

  @Test
  void aNodeThatStartsIsAliveButNotReady() throws Exception {
    assertThat(call("GET", "/live").statusCode()).isEqualTo(200);
    assertThat(call("GET", "/ready").statusCode()).isEqualTo(503);
    assertThat(call("GET", "/ready").body()).isEqualTo("not ready: starting\n");
    notReady.set("");
    assertThat(call("GET", "/ready").statusCode()).isEqualTo(200);
  }

  /** Use case: curl -I …/ready. */
  @Test
  void headIsAnsweredAsGetWithoutTheBody() throws Exception {
    assertThat(call("HEAD", "/ready").statusCode()).isEqualTo(503);
    notReady.set("");
    meters.process();
    for (String path : List.of("/live", "/ready", "/metrics")) {
      HttpResponse<String> head = call("HEAD", path);
      assertThat(head.statusCode()).isEqualTo(200);
      assertThat(head.body()).isEmpty();
      assertThat(head.headers().firstValueAsLong("Content-Length").orElseThrow()).isPositive();
    }
  }

  @Test
  void metricsAreReadWhenTheyAreAskedFor() throws Exception {
    AtomicLong reads = new AtomicLong(3);
    meters.process();
    meters.counter(Metric.counter("flotilla_corrupt_reads_total", "Refused reads."), reads::get);
    meters.gauge(Metric.gauge("flotilla_replicas_damaged", "Damaged replicas."), () -> 2);
    reads.set(5);

    HttpResponse<String> metrics = call("GET", "/metrics");

    assertThat(metrics.headers().firstValue("Content-Type").orElseThrow())
        .isEqualTo("text/plain; version=0.0.4; charset=utf-8");
    assertThat(metrics.body().lines())
        .contains(
            "# HELP flotilla_corrupt_reads_total Refused reads.",
            "# TYPE flotilla_corrupt_reads_total counter",
            "flotilla_corrupt_reads_total 5.0",
            "flotilla_replicas_damaged 2.0")
        .anyMatch(line -> line.startsWith("jvm_memory_used_bytes{area=\"heap\""));
  }

  @Test
  void anUnknownPathListsTheValidPaths() throws Exception {
    HttpResponse<String> response = call("GET", "/metric");
    assertThat(response.statusCode()).isEqualTo(404);
    assertThat(response.body()).contains("/live, /ready and /metrics");
    assertThat(call("POST", "/metrics").statusCode()).isEqualTo(405);
  }

  @Test
  void partitionsAreReportedOnlyIfEnabled() throws Exception {
    assertThat(call("GET", "/metrics/partitions").body()).contains("metrics.partitions to true");
    endpoint.close();
    endpoint =
        new HttpEndpoint(
            new HttpConfig("127.0.0.1", port, ConsoleConfig.defaults()),
            notReady::get,
            meters::scrape,
            topic -> topic + "!",
            null,
            NodeSecurity.none(),
            budget);
    endpoint.start();

    assertThat(call("GET", "/metrics/partitions").body()).isEqualTo("!");
    assertThat(call("GET", "/metrics/partitions?topic=orders").body()).isEqualTo("orders!");
  }

  @Test
  void hangingScrapesDoNotBlockTheLivenessCheck() throws Exception {
    CountDownLatch begun = new CountDownLatch(2);
    CountDownLatch disk = new CountDownLatch(1);
    endpoint.close();
    endpoint =
        new HttpEndpoint(
            new HttpConfig("127.0.0.1", port, ConsoleConfig.defaults()),
            notReady::get,
            () -> {
              begun.countDown();
              Uninterruptibles.awaitUninterruptibly(disk);
              return "late";
            },
            null,
            null,
            NodeSecurity.none(),
            budget);
    endpoint.start();
    List<CompletableFuture<HttpResponse<String>>> hanging = List.of(scrape(), scrape());
    begun.await();

    assertThat(scrape().get().statusCode()).isEqualTo(503);
    assertThat(call("GET", "/live").statusCode()).isEqualTo(200);

    disk.countDown();
    for (CompletableFuture<HttpResponse<String>> one : hanging) {
      assertThat(one.get().body()).isEqualTo("late");
    }
  }

  private CompletableFuture<HttpResponse<String>> scrape() {
    return client.sendAsync(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/metrics")).build(),
        BodyHandlers.ofString());
  }

  @Test
  void aPortThatIsTakenIsNamed() {
    try (HttpEndpoint second =
        new HttpEndpoint(
            new HttpConfig("127.0.0.1", port, ConsoleConfig.defaults()),
            notReady::get,
            meters::scrape,
            null,
            null,
            NodeSecurity.none(),
            budget)) {
      assertThatThrownBy(second::start)
          .isInstanceOf(UncheckedIOException.class)
          .hasMessageContaining("http.port " + port);
    }
  }

  @Test
  void withoutAPortNothingListens() {
    try (HttpEndpoint none =
        new HttpEndpoint(
            HttpConfig.defaults(),
            notReady::get,
            meters::scrape,
            null,
            null,
            NodeSecurity.none(),
            budget)) {
      none.start();
    }
    assertThat(new HttpConfig("", 70_000, ConsoleConfig.defaults()).validate()).hasSize(2);
  }

  @Test
  void aFloodOfConnectionsClosesOnlyThoseOfItsOwnAddress() throws Exception {
    List<Socket> flood = new ArrayList<>();
    try (Socket other = new Socket("127.0.0.1", port, InetAddress.getByName("127.0.0.7"), 0)) {
      for (int i = 0; i < 150; i++) {
        flood.add(send(""));
      }
      assertThat(flood.get(0).getInputStream().read()).as("closed").isNegative();

      other.getOutputStream().write("GET /live HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.UTF_8));

      assertThat(other.getInputStream()).asString(StandardCharsets.UTF_8).contains("200 OK");
    } finally {
      for (Socket socket : flood) {
        socket.close();
      }
    }
  }
}
