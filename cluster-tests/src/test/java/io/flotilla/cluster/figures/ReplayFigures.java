package io.flotilla.cluster.figures;

import io.flotilla.cli.bench.LoadGenerator;
import io.flotilla.cli.bench.LoadGenerator.Plan;
import io.flotilla.cli.bench.Payloads;
import io.flotilla.cli.bench.Percentiles;
import io.flotilla.client.FlotillaClient;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Finds the greatest rate of single events, and publishes at half of it. One node is killed, and
 * starts again a minute later. Prints its time to be ready, what it was sent, and the latency.
 */
record ReplayFigures(TestCluster cluster) {

  private static final int PRODUCERS = Integer.getInteger("figures.producers", 64);
  private static final int EVENT_BYTES = Integer.getInteger("figures.event-bytes", 100);
  private static final int AWAY_SECONDS = Integer.getInteger("figures.away-seconds", 60);

  /** New nodes reach a fraction of their greatest rate, which would make the replay short. */
  private static final int WARM_UP_SECONDS = Integer.getInteger("figures.warm-up-seconds", 120);

  private static final int MEASURED_SECONDS = 5;
  private static final int AWAY = 3;

  void run() throws InterruptedException {
    if (cluster.size() < AWAY) {
      return;
    }
    cluster.createTopic("replay", 6);
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      long rate = greatestRate(client) / 2;
      try (LoadGenerator load = publish(client, rate)) {
        cluster.kill(AWAY);
        double before = received(1) + received(2);
        TimeUnit.SECONDS.sleep(AWAY_SECONDS);
        System.out.printf("away at %d events/s: %s%n", rate, Percentiles.of(load.times()).text());
        double seconds = secondsToReady();
        System.out.printf("catching up: %s%n", Percentiles.of(load.times()).text());
        // In each group, one of the two other nodes follows, and has received each entry once.
        System.out.printf(
            "ready after %.1f s; it was sent %.1f MB for %.1f MB of entries; %d events failed%n",
            seconds,
            received(AWAY) / 1e6,
            (received(1) + received(2) - before) / 1e6,
            load.failed());
      }
    }
  }

  private static long greatestRate(FlotillaClient client) throws InterruptedException {
    try (LoadGenerator load = publish(client, 0)) {
      TimeUnit.SECONDS.sleep(WARM_UP_SECONDS);
      long before = load.acknowledged();
      TimeUnit.SECONDS.sleep(MEASURED_SECONDS);
      return (load.acknowledged() - before) / MEASURED_SECONDS;
    }
  }

  private static LoadGenerator publish(FlotillaClient client, long rate) {
    Payloads payloads = Payloads.random(EVENT_BYTES, 0);
    Plan plan = new Plan("replay", PRODUCERS, 1, rate);
    return new LoadGenerator(client::producer, plan, (n, due) -> payloads.event(n)).start();
  }

  private double secondsToReady() {
    long started = System.nanoTime();
    cluster.start(AWAY);
    Await.until(
        "the node is ready for the second time",
        Duration.ofMinutes(3),
        () ->
            Files.readAllLines(cluster.node(AWAY).log()).stream()
                    .filter(line -> line.contains("node is ready"))
                    .count()
                > 1);
    return (System.nanoTime() - started) / 1e9;
  }

  private double received(int node) {
    URI metrics = URI.create("http://127.0.0.1:" + cluster.httpPort(node) + "/metrics");
    try (InputStream page = metrics.toURL().openStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith("flotilla_raft_received_bytes_total"))
          .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .sum();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
