package io.flotilla.cluster.ecosystem;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.Typed;
import io.flotilla.node.config.FreePorts;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** One worker of Kafka Connect in distributed mode, and its REST API. Not thread-safe. */
final class Connect {
  static final String COMMAND = "connect-distributed.sh worker.properties";
  private static final JsonMapper JSON = JsonMapper.shared();

  private final HttpClient http = HttpClient.newHttpClient();
  private final int restPort = FreePorts.take();

  /** Installs and configures the worker. {@link #COMMAND} then starts it. */
  Connect(Programs programs, String servers, Jars plugin, String... settings) throws IOException {
    programs.installKafka(Jars.KAFKA);
    Path plugins = Files.createDirectory(programs.folder().resolve("plugins"));
    Files.createSymbolicLink(plugins.resolve("plugin"), plugin.folder());
    programs.write(
        "worker.properties",
        """
        bootstrap.servers=%s
        group.id=connect
        listeners=http://127.0.0.1:%d
        plugin.path=%s
        plugin.discovery=service_load
        key.converter=org.apache.kafka.connect.json.JsonConverter
        value.converter=org.apache.kafka.connect.json.JsonConverter
        config.storage.topic=connect-configs
        offset.storage.topic=connect-offsets
        status.storage.topic=connect-status
        config.storage.replication.factor=-1
        offset.storage.replication.factor=-1
        status.storage.replication.factor=-1
        %s
        """
            .formatted(servers, restPort, plugins, String.join("\n", settings)));
  }

  void awaitHealthy(Typed worker) {

    Await.until(
        "the worker is healthy",
        SOON,
        () -> {
          assertThat(worker.isAlive()).as("the worker runs").isTrue();
          try {
            return send(request("/health")).statusCode() == 200;
          } catch (ConnectException notYet) {
            return false;
          }
        });
  }

  void createConnector(String name, String config) throws Exception {
    HttpResponse<String> created =
        send(
            request("/connectors/" + name + "/config")
                .header("Content-Type", "application/json")
                .PUT(HttpRequest.BodyPublishers.ofString(config)));
    assertThat(created.statusCode()).as(created.body()).isEqualTo(201);
  }

  void stopConnector(String name) throws Exception {
    HttpResponse<String> stopped =
        send(request("/connectors/" + name + "/stop").PUT(HttpRequest.BodyPublishers.noBody()));
    assertThat(stopped.statusCode()).as(stopped.body()).isEqualTo(204);
  }

  JsonNode get(String path) throws Exception {
    return JSON.readTree(send(request(path)).body());
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + restPort + path)).timeout(SOON);
  }

  private HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }
}
