package io.flotilla.cluster.harness;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;

/** Reads a node's {@code /ready}, as a tool for rolling restarts would. Stateless. */
public final class ReadyPage {
  private static final Duration RESPONSE_MAX = Duration.ofSeconds(5);
  private static final Duration READY_MAX = Duration.ofMinutes(2);
  private static final HttpClient CLIENT = HttpClient.newHttpClient();

  private ReadyPage() {}

  /** Waits until the node, which must have an HTTP port, says that it is ready. */
  public static void await(TestCluster cluster, int node) {
    long begin = System.nanoTime();
    Await.untilNone("node " + node + " is ready", READY_MAX, () -> obstacle(cluster, node));
    System.out.printf(
        "node %d is ready after %d ms%n", node, (System.nanoTime() - begin) / 1_000_000);
  }

  /** Why the node is not ready; empty if it is ready. */
  public static List<String> obstacle(TestCluster cluster, int node) throws InterruptedException {
    URI uri = URI.create("http://127.0.0.1:" + cluster.httpPort(node) + "/ready");
    HttpRequest request = HttpRequest.newBuilder(uri).timeout(RESPONSE_MAX).build();
    try {
      HttpResponse<String> response = CLIENT.send(request, HttpResponse.BodyHandlers.ofString());
      return response.statusCode() == HttpURLConnection.HTTP_OK
          ? List.of()
          : List.of(response.body().strip());
    } catch (IOException e) {
      return List.of(e.toString());
    }
  }
}
