package io.flotilla.cluster.monitoring;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.Night;
import io.flotilla.cluster.harness.Script;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.harness.Tools;
import io.flotilla.node.config.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A real Prometheus scrapes a real cluster with the shipped rules. The dashboard's queries return
 * data, a healthy cluster raises no alert, and a node that is down raises a paging alert.
 */
@Tag("long")
@Tag("alone") // Other load would raise the alert for slow publishes.
class PrometheusTest {
  private static final int NODES = 3;

  /** The rule waits for a minute. */
  private static final Duration PAGED_WITHIN = Duration.ofMinutes(3);

  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final JsonMapper JSON = JsonMapper.shared();

  /** Panels that are empty in a healthy cluster. */
  private static final List<String> OF_TROUBLE =
      List.of("reason!~", "-deriv(", "flotilla_end_to_end", "group_rebalance");

  @RegisterExtension static final TestCluster cluster = TestCluster.of(NODES).withHttp();
  @TempDir static Path folder;
  private static Process prometheus;
  private static String url;

  @BeforeAll
  static void start() throws IOException {
    Tools.assume("Prometheus", "prometheus --version && promtool --version");
    String targets =
        IntStream.rangeClosed(1, NODES)
            .mapToObj(node -> "\"127.0.0.1:" + cluster.httpPort(node) + "\"")
            .collect(Collectors.joining(", "));
    // Outside nightly runs the one-minute wait is shorter. AlertRulesTest simulates it in full.
    String shipped = Files.readString(Shipped.FOLDER.resolve("alerts.yaml"));
    Path rules = folder.resolve("alerts.yaml");
    Files.writeString(rules, Night.ON ? shipped : shipped.replace("for: 1m\n", "for: 10s\n"));
    Path config = folder.resolve("prometheus.yml");
    Files.writeString(
        config,
        """
        global: {scrape_interval: 1s, evaluation_interval: 1s}
        rule_files: ["%s"]
        scrape_configs:
          - job_name: flotilla
            static_configs: [{targets: [%s]}]
        """
            .formatted(rules, targets));
    Script.in(folder).run(SOON, "promtool", "check", "config", config.toString()).succeeded();
    int port = FreePorts.take();
    url = "http://127.0.0.1:" + port;
    prometheus =
        new ProcessBuilder(
                "prometheus",
                "--config.file=" + config,
                "--storage.tsdb.path=" + folder.resolve("data"),
                "--web.listen-address=127.0.0.1:" + port)
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile())
            .start();
  }

  @AfterAll
  static void stop() throws InterruptedException {
    if (prometheus != null) {
      prometheus.destroy();
      prometheus.waitFor(SOON.toSeconds(), TimeUnit.SECONDS);
    }
  }

  private static JsonNode get(String path) throws IOException, InterruptedException {
    String body =
        HTTP.send(HttpRequest.newBuilder(URI.create(url + path)).build(), BodyHandlers.ofString())
            .body();
    JsonNode response = JSON.readTree(body);
    assertThat(response.path("status").asString()).as("%s: %s", path, body).isEqualTo("success");
    return response.get("data");
  }

  private static JsonNode query(String expression) throws IOException, InterruptedException {
    return get("/api/v1/query?query=" + URLEncoder.encode(expression, StandardCharsets.UTF_8))
        .get("result");
  }

  /** Rule to its state: inactive, pending or firing. */
  private static Map<String, String> alerts() throws IOException, InterruptedException {
    Map<String, String> states = new TreeMap<>();
    for (JsonNode group : get("/api/v1/rules").get("groups")) {
      for (JsonNode rule : group.get("rules")) {
        assertThat(rule.get("health").asString()).as(rule.toString()).isNotEqualTo("err");
        if (rule.get("health").asString().equals("ok")) {
          states.put(rule.get("name").asString(), rule.get("state").asString());
        }
      }
    }
    return states;
  }

  /** The pending or firing rules, except for the disk, which is the machine's. */
  private static List<String> alarms() throws Exception {
    Map<String, String> states = alerts();
    states.remove("FlotillaDiskFullSoon");
    states.values().removeIf("inactive"::equals);
    return List.copyOf(states.keySet());
  }

  private static void awaitUp(int nodes) {
    Await.until(
        nodes + " nodes are read",
        SOON,
        () -> {
          JsonNode up = query("sum(up{job=\"flotilla\"})");
          return up.size() == 1 && up.get(0).get("value").get(1).asString().equals("" + nodes);
        });
  }

  @Test
  void prometheusAnswersTheDashboardAndPagesForANodeThatIsDown() throws Exception {
    UsedCluster.use(cluster, "orders");
    awaitUp(NODES);
    Await.until("all rules are evaluated", SOON, () -> alerts().size() == Shipped.rules().size());
    Await.untilNone(
        "every panel has an answer",
        SOON,
        () -> {
          UsedCluster.publish(cluster, "orders", 100);
          UsedCluster.read(cluster, "orders", 100);
          return empty();
        });
    Await.untilNone(
        "no alert is on its way, after nodes were read one by one",
        SOON,
        () -> {
          // In an idle cluster, one slow write at the start would be the p99 for minutes.
          IntStream.range(0, 10).forEach(i -> UsedCluster.publish(cluster, "orders", 1));
          return alarms();
        });

    cluster.kill(3);
    awaitUp(NODES - 1);
    Await.until(
        "somebody is paged for the node that is down",
        PAGED_WITHIN,
        () -> "firing".equals(alerts().get("FlotillaNodeDown")));
    assertThat(alerts().get("FlotillaPartitionsLeaderless")).isNotEqualTo("firing");

    Await.until(
        "all partitions are led",
        SOON,
        () -> "inactive".equals(alerts().get("FlotillaPartitionsLeaderless")));
    cluster.start(3);
    Await.until(
        "the page is taken back", SOON, () -> "inactive".equals(alerts().get("FlotillaNodeDown")));
  }

  /** Dashboard queries without data, except those that have data only during a fault. */
  private static List<String> empty() throws IOException, InterruptedException {
    List<String> empty = new ArrayList<>();
    for (String expression : Shipped.expressions()) {
      if (expression.contains("$") && OF_TROUBLE.stream().noneMatch(expression::contains)) {
        String asked =
            expression
                .replace("$__rate_interval", "30s")
                .replaceAll("\\$(node|topic|group|cluster)", ".+");
        if (query(asked).isEmpty()) {
          empty.add(asked);
        }
      }
    }
    return empty;
  }
}
