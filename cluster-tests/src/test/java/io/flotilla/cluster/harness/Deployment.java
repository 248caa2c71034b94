package io.flotilla.cluster.harness;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cli.Main;
import io.flotilla.cli.output.Terminal;
import io.flotilla.node.config.FreePorts;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Up to five nodes in their own processes, configured as the chart does it: three founders, and the
 * same settings for all. Unlike {@link TestCluster}, it expects nothing of them. A test operates
 * them with the command line. Confined to the test's thread.
 */
public final class Deployment implements AutoCloseable {
  private static final int NODES = 5;
  private static final int FOUNDERS = 3;

  /** The exit code and the output of a command. */
  public record Run(int exitCode, String out, String err) {}

  private final List<Integer> raftPorts = FreePorts.take(NODES);
  private final List<Integer> httpPorts = FreePorts.take(NODES);
  private final List<NodeProcess> nodes = new ArrayList<>();
  private final HttpClient http = HttpClient.newHttpClient();

  public Deployment(Path folder) {
    for (int id = 1; id <= NODES; id++) {
      nodes.add(
          new NodeProcess(
              id, "127.0.0.1", FreePorts.take(), folder.resolve("node-" + id), NodeLaunch.PLAIN));
    }
    nodes.forEach(node -> configure(node.id(), ""));
  }

  /** Replaces a node's further settings. */
  public void configure(int id, String yaml) {
    List<String> founders =
        IntStream.rangeClosed(1, FOUNDERS)
            .mapToObj(each -> each + "@" + server(each) + ":" + raftPorts.get(each - 1))
            .toList();
    node(id)
        .configure(
            founders,
            "cluster.join: [\"%s\"]\ngrpc.port: %d\nraft.port: %d\nhttp.port: %d\n%s\n"
                .formatted(
                    server(1),
                    node(id).clientPort(),
                    raftPorts.get(id - 1),
                    httpPorts.get(id - 1),
                    yaml));
  }

  public NodeProcess node(int id) {
    return nodes.get(id - 1);
  }

  public String server(int id) {
    return "127.0.0.1:" + node(id).clientPort();
  }

  /** Starts nodes, and returns at once. */
  public void launch(int... ids) {
    IntStream.of(ids).forEach(id -> node(id).start());
  }

  /** Starts nodes, and waits until they are ready. */
  public void start(int... ids) {
    launch(ids);
    IntStream.of(ids).forEach(id -> awaitReadyPage(id, "ready\n"));
  }

  public void kill(int... ids) {
    IntStream.of(ids).forEach(id -> node(id).signalKill());
    IntStream.of(ids).forEach(id -> node(id).kill());
  }

  public void wipe(int... ids) {
    IntStream.of(ids).forEach(id -> node(id).wipe());
  }

  public void pause(int id) {
    node(id).pause();
  }

  public void resume(int id) {
    node(id).resume();
  }

  /** Waits until a node's {@code /ready} contains the text. */
  public void awaitReadyPage(int id, String text) {
    URI uri = URI.create("http://127.0.0.1:" + httpPorts.get(id - 1) + "/ready");
    HttpRequest request = HttpRequest.newBuilder(uri).timeout(SOON).build();
    Await.untilNone(
        "/ready of node " + id + " says: " + text,
        SOON,
        () -> {
          assertThat(node(id).isRunning()).as("node %d runs; see %s", id, node(id).log()).isTrue();
          try {
            String page = http.send(request, HttpResponse.BodyHandlers.ofString()).body();
            return page.contains(text) ? List.of() : List.of(page);
          } catch (IOException e) {
            return List.of(e.toString());
          }
        });
  }

  /** Runs a command against one node, and returns its output. It must succeed. */
  public String at(int id, String command) {
    return done("", command + " --timeout 2m -s " + server(id));
  }

  /** Publishes the values PREFIX-0, PREFIX-1 and so on to a topic. Returns them. */
  public List<String> publish(int id, String topic, String prefix, int count) {
    List<String> values = IntStream.range(0, count).mapToObj(i -> prefix + "-" + i).toList();
    done(String.join("\n", values) + "\n", "publish " + topic + " --timeout 2m -s " + server(id));
    return values;
  }

  /** The values of all events of a topic. */
  public List<String> read(int id, String topic) {
    return at(id, "subscribe " + topic + " --from earliest --until-end -o value").lines().toList();
  }

  /** Runs a command that must succeed, and returns its output. */
  public static String done(String input, String command) {
    Run run = run(input, command);
    assertThat(run.exitCode()).as("%s: %s", command, run).isZero();
    return run.out();
  }

  /** Runs a command in this process. Spaces separate its words. */
  public static Run run(String input, String command) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Terminal terminal =
        new Terminal(
            new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
            out,
            err,
            "",
            Map.of("HOME", "/nowhere"));
    int code = Main.run(command.split(" ", -1), terminal);
    return new Run(
        code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
  }

  @Override
  public void close() {
    Coverage.save(nodes);
    nodes.forEach(NodeProcess::kill);
  }
}
