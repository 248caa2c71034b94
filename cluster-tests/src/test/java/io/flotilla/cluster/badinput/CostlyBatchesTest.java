package io.flotilla.cluster.badinput;

import static io.flotilla.junit.Timeouts.SOON;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.batch.BatchCodec;
import io.flotilla.ca.ClusterFile;
import io.flotilla.client.Cleanup;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicSettings;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.SecuredNode;
import io.flotilla.cluster.workload.Batches;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumerServiceGrpc;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.GroupConsumerServiceGrpc;
import io.flotilla.proto.v1.OpenPublish;
import io.flotilla.proto.v1.ProducerServiceGrpc;
import io.flotilla.proto.v1.PublishStreamRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** Valid batches of a few kilobytes that take megabytes later, on a node with a small heap. */
@Tag("campaign")
class CostlyBatchesTest {

  @TempDir static Path folder;
  private static SecuredNode node;
  private static FlotillaClient admin;
  private static String token;
  private static ManagedChannel channel;

  @BeforeAll
  static void start() throws IOException {
    node =
        SecuredNode.with(
            folder,
            Map.of("FLOTILLA_JAVA_OPTS", "-Xmx192m", "FLOTILLA_TOPICS_CLEANUP_INTERVAL", "15s"),
            "--data",
            "data");
    admin = node.client();
    token = admin.access().createUser("mallory", List.of("admin"), List.of());
    channel = node.channel(token).build();
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
    admin.close();
    node.close();
  }

  @AfterEach
  void theNodeLives() {
    assertThat(folder.resolve("data/node-1/log.txt")).content().doesNotContain("OutOf", "ERROR");
    assertThat(admin.admin().listTopics()).isNotEmpty();
  }

  @Test
  void manyRaftGroupsCompactLargeBatchesAtOnce() throws Exception {
    List<String> topics = IntStream.range(0, 24).mapToObj(i -> "compacted-" + i).toList();
    for (String topic : topics) {
      var compacted = TopicSettings.NONE.withCleanup(Cleanup.COMPACT);
      admin
          .admin()
          .createTopic(NewTopic.of(topic, 1).withSettings(compacted).withOwnRaftGroups(true));
    }
    String value = "x".repeat(1_000_000);
    var events = IntStream.range(0, 16).mapToObj(i -> Batches.event("k" + i % 15, value)).toList();
    publish(topics, events);
    var reader = ConsumerServiceGrpc.newBlockingStub(channel);
    for (String topic : topics) {
      var fetch = FetchRequest.newBuilder().setTopic(topic).setEncoded(true).build();
      Await.until(
          topic + " is compacted",
          SOON,
          () -> reader.fetch(fetch).getBatches(0).getBatch().getEventCount() == 15);
    }
  }

  @Test
  void membersThatAcknowledgeNothingLoseTheirConnection() throws Exception {
    admin.admin().createTopic(NewTopic.of("tiny", 1));
    publish(Collections.nCopies(10, "tiny"), Collections.nCopies(10_000, Batches.event("", "")));
    AtomicBoolean ended = new AtomicBoolean();
    ManagedChannel own = node.channel(token).build();
    for (int i = 0; i < 100; i++) {
      ConsumeRequest.Builder join = ConsumeRequest.newBuilder();
      join.getJoinBuilder().setGroup("g" + i).addTopics("tiny").setMaxUnackedEvents(100_000);
      join.getJoinBuilder().getStartBuilder().setKind(StartFrom.START_FROM_EARLIEST);
      var member = own.newCall(GroupConsumerServiceGrpc.getConsumeMethod(), CallOptions.DEFAULT);
      member.start(
          new ClientCall.Listener<>() {
            @Override
            public void onClose(Status status, Metadata trailers) {
              ended.set(true);
            }
          },
          new Metadata());
      member.request(Integer.MAX_VALUE);
      member.sendMessage(join.build());
    }
    Await.until("the members are disconnected", SOON, ended::get);
    own.shutdownNow();
  }

  @Test
  void searchesOfNestedJsonGetAsMuchRoomAsTheNodeHas() throws Exception {
    admin.admin().createTopic(NewTopic.of("nested", 1));
    publish(List.of("nested"), Collections.nCopies(16, Batches.event("k", nestedJson(1_000))));
    assertThat(fourAtOnce(console("events?topic=nested&where=.a%3D1")))
        .anyMatch(response -> response.contains("no memory for these events"));
    Await.until(
        "one event is shown",
        SOON,
        () -> fourAtOnce(console("event?topic=nested")).toString().contains("timestampMs"));
  }

  private static String nestedJson(int kilobytes) {
    return "[" + ("[".repeat(500) + "]".repeat(500) + ",").repeat(kilobytes) + "1]";
  }

  private static HttpRequest.Builder console(String path) throws IOException {
    var ports = JsonMapper.shared().readTree(folder.resolve("data/cluster.json").toFile());
    String login = Base64.getEncoder().encodeToString(("mallory:" + token).getBytes(UTF_8));
    return HttpRequest.newBuilder(
            URI.create("https://localhost:" + ports.findValue("console_port") + "/api/" + path))
        .header("Authorization", "Basic " + login);
  }

  private static List<String> fourAtOnce(HttpRequest.Builder request) throws Exception {
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(null, new TrustManager[] {ClusterFile.read(node.clusterFile()).trust()}, null);
    HttpClient browser = HttpClient.newBuilder().sslContext(tls).build();
    var responses =
        Stream.generate(() -> browser.sendAsync(request.build(), BodyHandlers.ofString()))
            .limit(4)
            .toList();
    return responses.stream().map(CompletableFuture::join).map(HttpResponse::body).toList();
  }

  /** Publishes the events as one compressed batch to each topic. */
  private static void publish(List<String> topics, List<Event> events) throws Exception {
    var stream =
        ClientCalls.blockingBidiStreamingCall(
            channel,
            ProducerServiceGrpc.getPublishStreamMethod(),
            CallOptions.DEFAULT.withDeadlineAfter(SOON));
    PublishStreamRequest.Builder request = PublishStreamRequest.newBuilder();
    stream.write(request.setOpen(OpenPublish.getDefaultInstance()).build());
    request.getBatchBuilder().setEncoded(BatchCodec.encode(events, Compression.COMPRESSION_ZSTD));
    for (String topic : topics) {
      request.getBatchBuilder().setTopic(topic);
      stream.write(request.build());
      Await.until("it is stored", SOON, () -> stream.read().hasAck());
    }
    stream.halfClose();
  }
}
