package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.luben.zstd.Zstd;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Producer;
import io.flotilla.cluster.HelpExample.Kind;
import io.flotilla.cluster.harness.AbandonedTransaction;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.harness.Typed;
import io.flotilla.node.config.FreePorts;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs every example of every help text and checks its effect, on three nodes if it needs a
 * cluster. Only server, folder, ports, file and offset are replaced, and measurements are
 * shortened. {@link SecuredExamplesTest} and {@link FolderExamplesTest} run those of their kind.
 */
@Tag("long")
@Tag("alone") // The examples of "bench" saturate the processors.
class HelpExamplesTest extends ExampleShell {
  /** These may fail, because they depend on this machine or on a group without members. */
  private static final Set<String> MAY_SAY_NO =
      Set.of(
          "flotilla explain group billing",
          "flotilla explain group billing -o json",
          "flotilla doctor",
          "flotilla doctor --partition orders-2 --fail-on warn -o json",
          "flotilla doctor --only DiskFullSoon,ClockSkew");

  /** These change state that other examples read. */
  private static final Set<String> CHANGING = Set.of("create", "alter", "delete", "trim", "reset");

  /** These have nothing to do in a healthy, new and balanced cluster. */
  private static final Set<String> IDLE = Set.of("recover", "balance", "upgrade");

  private static final int WOULD_CHANGE = 3;

  /** Exit codes after SIGTERM: clean shutdown, interrupted, or the JVM's default. */
  private static final Set<Integer> STOPPED = Set.of(0, 130, 143);

  /** For commands that start nodes. They wait up to two minutes themselves. */
  private static final Duration WITHIN = Duration.ofMinutes(4);

  @RegisterExtension static final TestCluster cluster = TestCluster.of(3).withKafka();

  HelpExamplesTest() {
    servers = cluster.servers();
  }

  @Test
  void everyExampleThatExitsByItselfWorks() throws IOException {
    prepare("orders", "notifications");
    List<HelpExample> examples = examples(Kind.RESPONSES);
    assertThat(examples.stream().map(HelpExample::text)).containsAll(MAY_SAY_NO);
    Set<String> changed = new LinkedHashSet<>();
    for (HelpExample example : examples) {
      List<String> words = example.words();
      if (example.text().startsWith("flotilla topic create")) {
        flotilla("topic", "delete", "orders", "--yes"); // Fails if it does not exist.
      } else if (!changed.isEmpty()) {
        prepare(changed.toArray(String[]::new));
        changed.clear();
      }
      if (words.stream().anyMatch(CHANGING::contains) && !words.contains("--dry-run")) {
        changed.add("orders");
        words.stream().filter("notifications"::equals).forEach(changed::add);
      }
      boolean removes = words.contains("remove-member");
      if (removes) { // A static member stays in its group when it ends.
        done("publish", "orders", "--value", "for the worker");
        done("subscribe", "orders", "-g", "billing", "--instance-id", "worker-1", "--max", "1");
      }
      ExampleEvents.prepare(words, cluster.servers());
      if (words.contains("checkout-1") && !words.contains("--number")) { // That repeats the abort.
        AbandonedTransaction.leave(cluster, "checkout-1", "orders");
      }
      String typed = words.get(0).equals("group") ? "billing\n" : "orders\n";
      Run run = run(example.inputOr(typed), placed(example.shortened()).words());
      if (removes && words.contains("--dry-run")) {
        done("group", "remove-member", "billing", "worker-1");
      }
      deleteWorkGroup(words);
      if (run.exitCode() != NO || !MAY_SAY_NO.contains(example.text())) {
        boolean changes = words.contains("--dry-run") && words.stream().noneMatch(IDLE::contains);
        assertThat(run.exitCode())
            .as("%s: %s", example.text(), run.err())
            .isEqualTo(changes ? WOULD_CHANGE : 0);
      }
      assertThat(run.err())
          .as(example.text())
          .doesNotContain("(USAGE)", "\"USAGE\"", "(INTERNAL)", "(LOCAL)", "(TOPIC_NOT_FOUND)");
    }
    System.out.println("examples that answered: " + examples.size());
    assertThat(examples).hasSizeGreaterThan(80);
  }

  @Test
  void watchExamplesPrintUntilTheyAreStopped() throws IOException {
    prepare("orders", "notifications");
    List<HelpExample> examples = examples(Kind.GOES_ON);
    // Two at a time, because a starting command uses one processor.
    for (List<HelpExample> some : Lists.partition(examples, 2)) {
      Map<HelpExample, Typed> watching = Maps.toMap(some, each -> type(placed(each).text()));
      // A subscriber that starts at the end shows only events published while it runs.
      try (FlotillaClient client = FlotillaClient.connect(servers);
          Producer producer = client.producer()) {
        watching.forEach((example, command) ->
            Await.until(
                example.text() + " shows something",
                SOON,
                () -> {
                  producer.publish("orders", Event.of("customer-7", "live")).join();
                  assertThat(command.isAlive()).as("%s: %s", example, command.said()).isTrue();
                  return !command.said().isEmpty();
                }));
      }
      for (Map.Entry<HelpExample, Typed> each : watching.entrySet()) {
        assertThat(each.getValue().stop(SOON)).as(each.getKey().text()).isIn(STOPPED);
        deleteWorkGroup(each.getKey().words());
      }
    }
    System.out.println("examples that were watched: " + examples.size());
    assertThat(examples).hasSizeGreaterThan(5);
  }

  /** Runs a cluster in a folder. Its nodes are stopped in turn and restarted in every way. */
  @Test
  @Tag("campaign")
  void nodesAreStartedAndSayThatTheyAreReady() throws IOException {
    List<String> left =
        new ArrayList<>(examples(Kind.NODES).stream().map(HelpExample::text).distinct().toList());
    Typed up = type(taken(left, "flotilla up"));
    up.awaitLine("ready: ", WITHIN);

    Typed dev = type(taken(left, "flotilla up --dev"));
    dev.awaitLine("ready: ", WITHIN);
    assertThat(dev.stop(SOON)).isIn(STOPPED);

    Typed fourth = type(taken(left, "flotilla up --data ./flotilla-data --node 4"));
    fourth.awaitLine("ready: ", WITHIN);

    endNode(3);
    Path etc = Files.createDirectory(folder.resolve("etc"));
    Files.copy(folder.resolve("flotilla-data/node-3/config.yaml"), etc.resolve("node.yaml"));
    String check = taken(left, "flotilla node --config /etc/flotilla/node.yaml --check");
    Typed checked = type(check.replace("/etc/flotilla", etc.toString()));
    assertThat(checked.awaitEnd(SOON)).as(checked.said()).isZero();
    String third =
        taken(left, "FLOTILLA_JAVA_OPTS=-Xmx4g flotilla node --config /etc/flotilla/node.yaml");
    awaitServing(3, type(third.replace("/etc/flotilla", etc.toString())));

    Typed fifth = join(taken(left, "flotilla node --join 10.0.0.1:9095 --data /var/lib/flotilla"));
    List<String> changes = new ArrayList<>(left);
    changes.sort(Comparator.comparingInt(HelpExample::turn));
    for (String change : changes) {
      if (change.endsWith("replace 2 --dry-run")) {
        endNode(2);
      }
      Typed typed = type(taken(left, change) + " -s " + address(1));
      assertThat(typed.awaitEnd(WITHIN)).as(typed.said()).isIn(0, WOULD_CHANGE);
    }
    assertThat(fourth.awaitEnd(SOON)).as("up, whose node was removed").isZero();
    assertThat(fifth.awaitEnd(SOON)).as("the process of the node that was removed").isZero();
    assertThat(left).as("examples that nobody runs").isEmpty();
    endNode(1);
    assertThat(up.awaitEnd(SOON)).as("up, whose own nodes have all ended").isEqualTo(NO);
  }

  @Test
  @Tag("campaign")
  void temporaryClustersLoseALeaderButNoEvents() throws IOException {
    List<HelpExample> examples = examples(Kind.THROW_AWAY);
    assertThat(examples).isNotEmpty();
    for (HelpExample example : examples) {
      Typed each = type(example.text());
      assertThat(each.awaitEnd(WITHIN)).as(each.said()).isZero();
    }
  }

  /** A work group outlives its topic, and would prevent "topic alter --partitions" on the next. */
  private void deleteWorkGroup(List<String> words) {
    if (words.getFirst().equals("work")) {
      String group = words.get(words.indexOf("--group") + 1);
      Await.until(
          group + " is deleted",
          SOON,
          () -> flotilla("group", "delete", group, "--yes").exitCode() == 0);
    }
  }

  private static String taken(List<String> left, String example) {
    assertThat(left).contains(example);
    left.remove(example);
    return example;
  }

  private HelpExample placed(HelpExample example) {
    return example
        .with("localhost:9105", cluster.servers())
        .with("events.ndjson.zst", folder.resolve("events.ndjson.zst").toString())
        .with("120000", "1") // An existing offset.
        .with("2@17", "0@0")
        .with("orders-2", "orders-0");
  }

  /** What the examples assume. Recreated after each example that may delete it. */
  private void prepare(String... topics) throws IOException {
    Files.write(
        folder.resolve("events.ndjson.zst"),
        Zstd.compress("{\"key\":\"1\",\"value\":\"a\"}\n".getBytes(StandardCharsets.UTF_8)));
    String value = "{\"amount\":101,\"currency\":\"EUR\",\"state\":\"refused\"}";
    for (String topic : topics) {
      flotilla("topic", "create", topic); // Fails if it already exists.
      done("publish", topic, "--key", "customer-7", "--header", "trace-id:1", "--value", value);
      done("publish", topic, "--partition", "0", "--value", value);
    }
    done("subscribe", "orders", "--group", "billing", "--from", "earliest", "--max", "1");
  }

  /** Sends SIGTERM to a node of the folder's cluster, so that it can be restarted. */
  private void endNode(int node) throws IOException {
    String pid = Files.readString(folder.resolve("flotilla-data/node-" + node + "/pid"));
    ProcessHandle process =
        ProcessHandle.of(Long.parseLong(pid.strip().split(" ", 2)[0])).orElseThrow();
    process.destroy();
    process.onExit().orTimeout(SOON.toSeconds(), TimeUnit.SECONDS).join();
  }

  private Typed join(String example) throws IOException {
    String ports =
        "FLOTILLA_GRPC_PORT=" + FreePorts.take() + " FLOTILLA_RAFT_PORT=" + FreePorts.take();
    String here =
        example.replace("10.0.0.1:9095", address(1)).replace("/var/lib", folder.toString());
    Typed node = type(ports + " " + here);
    Await.until("node 5 serves", WITHIN, () -> node.said().contains("node serves node=5"));
    return node;
  }

  private JsonNode place(int node) throws IOException {
    return JsonMapper.shared()
        .readTree(folder.resolve("flotilla-data/cluster.json").toFile())
        .get("nodes")
        .get(node - 1);
  }

  private String address(int node) throws IOException {
    return "127.0.0.1:" + place(node).get("grpc_port").asInt();
  }

  private void awaitServing(int node, Typed command) throws IOException {
    int port = place(node).get("http_port").asInt();
    HttpRequest ready =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/ready")).build();
    Await.until(
        "node " + node + " serves",
        WITHIN,
        () -> {
          assertThat(command.isAlive()).as(command.said()).isTrue();
          try {
            return HttpClient.newHttpClient()
                    .send(ready, HttpResponse.BodyHandlers.discarding())
                    .statusCode()
                == 200;
          } catch (ConnectException notYet) {
            return false;
          }
        });
  }
}
