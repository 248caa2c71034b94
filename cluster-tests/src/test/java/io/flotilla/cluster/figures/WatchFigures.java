package io.flotilla.cluster.figures;

import com.sun.net.httpserver.HttpServer;
import io.flotilla.cli.bench.LoadGenerator;
import io.flotilla.cli.bench.Measurement;
import io.flotilla.cli.bench.Payloads;
import io.flotilla.cli.bench.Processes;
import io.flotilla.cli.bench.Spread;
import io.flotilla.cli.bench.Throughput;
import io.flotilla.cli.output.Terminal;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.ProducerOptions;
import io.flotilla.cluster.harness.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures the CPU cost of monitoring on a separate cluster. The load is constant and below the
 * machine's capacity, so that CPU time for the same work can be compared. Four cases take turns: no
 * monitoring, each node's metrics scraped every second, two console pages open on each node, and
 * every event traced to a collector. Confined to the caller's thread, except for the watchers.
 */
final class WatchFigures {
  private static final int ROUNDS = Integer.getInteger("figures.rounds", 7);
  private static final int EVENTS_PER_SECOND = Integer.getInteger("figures.pace", 8_000);
  private static final Duration WINDOW = Duration.ofSeconds(20);
  private static final Duration CHANGE = Duration.ofSeconds(1);
  private static final Duration WARM_UP = Duration.ofSeconds(40);
  private static final List<String> PAGES = List.of("live/overview", "live/topics");
  private static final byte[] TRACEPARENT =
      "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01".getBytes(StandardCharsets.US_ASCII);

  private final TestCluster cluster;
  private final HttpClient http = HttpClient.newHttpClient();
  private final AtomicLong told = new AtomicLong();
  private volatile Watch watch = Watch.NOBODY;

  /** The kind of monitoring. */
  private enum Watch {
    NOBODY,
    METRICS,
    CONSOLE,
    TRACES
  }

  private WatchFigures(TestCluster cluster) {
    this.cluster = cluster;
  }

  static void run(int nodes) throws IOException, InterruptedException {
    AtomicLong spanBytes = new AtomicLong();
    HttpServer collector = collector(spanBytes);
    String url = "http://127.0.0.1:" + collector.getAddress().getPort() + "/v1/traces";
    try (TestCluster cluster =
        TestCluster.of(nodes).withHttp().with("tracing: {otlp-url: \"" + url + "\"}").start()) {
      new WatchFigures(cluster).measure();
      System.out.printf(
          "%d nodes  spans that were collected, KB: %d%n", nodes, spanBytes.get() >> 10);
    } finally {
      collector.stop(0);
    }
  }

  private void measure() throws InterruptedException {
    cluster.createTopic("watched", 6);
    Map<Watch, List<Measurement.Result>> windows = new EnumMap<>(Watch.class);
    Payloads payloads = Payloads.random(1024, 0);
    ProducerOptions options = ProducerOptions.builder().linger(Duration.ofMillis(2)).build();
    LoadGenerator.Plan plan = new LoadGenerator.Plan("watched", 1, 1, EVENTS_PER_SECOND);
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers());
        LoadGenerator load =
            new LoadGenerator(
                () -> client.producer(options), plan, (n, due) -> dress(payloads.event(n)))) {
      Processes nodes = Processes.of(cluster.ids().map(node -> cluster.node(node).pid()).toList());
      Measurement measurement = new Measurement(load.start(), Terminal.system(), nodes);
      measurement.warmUp(WARM_UP);
      for (int round = 0; round < ROUNDS; round++) {
        for (Watch next : Watch.values()) {
          watch = next;
          List<Thread> watchers = watchers(next);
          measurement.warmUp(CHANGE);
          windows.computeIfAbsent(next, none -> new ArrayList<>()).add(measurement.measure(WINDOW));
          watch = Watch.NOBODY; // The watchers check this at least once per second.
          for (Thread watcher : watchers) {
            watcher.join();
          }
        }
      }
      List<Measurement.Result> unwatched = Objects.requireNonNull(windows.get(Watch.NOBODY));
      double speed = speed(unwatched);
      double cost = cost(unwatched);
      windows.forEach(
          (by, of) ->
              System.out.printf(
                  "%d nodes  watched by %-8s  %.1f MB/s (%+.1f %%), %.1f node CPU-s/GB"
                      + " (%+.1f %%)%n",
                  cluster.size(),
                  by,
                  speed(of),
                  100 * (speed(of) / speed - 1),
                  cost(of),
                  100 * (cost(of) / cost - 1)));
      System.out.printf(
          "%d nodes  read by watchers, KB: %d; %d events failed%n",
          cluster.size(), told.get() >> 10, load.failed());
    }
  }

  private Event dress(Event event) {
    return watch == Watch.TRACES ? event.withHeader("traceparent", TRACEPARENT) : event;
  }

  private List<Thread> watchers(Watch by) {
    List<Thread> watchers = new ArrayList<>();
    for (int node : cluster.ids().toList()) {
      URI root = URI.create("http://127.0.0.1:" + cluster.httpPort(node) + "/");
      switch (by) {
        case METRICS -> watchers.add(new Thread(() -> scrape(root.resolve("metrics"))));
        case CONSOLE ->
            PAGES.forEach(
                page -> watchers.add(new Thread(() -> follow(root.resolve("api/" + page)))));
        default -> {}
      }
    }
    watchers.forEach(Thread::start);
    return watchers;
  }

  private void scrape(URI metrics) {
    try {
      while (watch == Watch.METRICS) {
        read(metrics, Watch.METRICS);
        TimeUnit.SECONDS.sleep(1);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Reads to the end. A console page never ends, and updates at least once per second. */
  private void read(URI from, Watch by) throws InterruptedException {
    HttpRequest request = HttpRequest.newBuilder(from).build();
    try (InputStream body = http.send(request, BodyHandlers.ofInputStream()).body()) {
      byte[] buffer = new byte[16 << 10];
      for (int read = body.read(buffer); read >= 0 && watch == by; read = body.read(buffer)) {
        told.addAndGet(read);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void follow(URI page) {
    try {
      read(page, Watch.CONSOLE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static double speed(List<Measurement.Result> windows) {
    return Spread.of(
            windows.stream().mapToDouble(one -> Throughput.of(one.windows()).mbPerSecond()))
        .median();
  }

  private static double cost(List<Measurement.Result> windows) {
    return Spread.of(
            windows.stream()
                .mapToDouble(one -> Objects.requireNonNull(one.nodes()).cpuSecondsPerGb()))
        .median();
  }

  private static HttpServer collector(AtomicLong bytes) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/v1/traces",
        exchange -> {
          bytes.addAndGet(exchange.getRequestBody().readAllBytes().length);
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    server.start();
    return server;
  }
}
