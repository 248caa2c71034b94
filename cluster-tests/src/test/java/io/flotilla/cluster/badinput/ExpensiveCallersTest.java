package io.flotilla.cluster.badinput;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.batch.BatchCodec;
import io.flotilla.ca.ClusterFile;
import io.flotilla.client.AccessRule;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.Night;
import io.flotilla.cluster.harness.SecuredNode;
import io.flotilla.node.core.Seeds;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.FetchStreamRequest;
import io.flotilla.proto.v1.OpenPublish;
import io.flotilla.proto.v1.ProducerServiceGrpc;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishStreamRequest;
import io.flotilla.proto.v1.SubscribeRequest;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Hostile callers send a node with a small heap what costs it the most. A publisher has the same
 * address, and none of its calls may fail.
 */
@Tag("long")
@Tag("alone") // It compares rates.
class ExpensiveCallersTest {

  private static final Duration SOON = Duration.ofMinutes(Night.ON ? 20 : 4);
  private static final Duration WINDOW = Duration.ofMillis(Night.ON ? 3_000 : 700);
  private static final Duration PAUSE = Duration.ofMillis(20);
  private static final int ROUNDS = Night.ON ? 9 : 5;
  private static final String EVICTED = "flotilla_connections_evicted_total";
  private static final String PUBLISH = "flotilla.v1.ProducerService/Publish";
  private static final String SUBSCRIBE = "flotilla.v1.ConsumerService/Subscribe";
  private static final String FETCH_STREAM = "flotilla.v1.ConsumerService/FetchStream";

  @TempDir static Path folder;
  private static SecuredNode node;
  private static ClusterFile cluster;
  private static String publisherToken;
  private static ManagedChannel publisher;
  private static List<ExpensiveInput> inputs;

  private final Random random = Seeds.random("ExpensiveCallersTest");

  @BeforeAll
  static void start() throws IOException {
    node =
        SecuredNode.with(
            folder,
            Map.of("FLOTILLA_JAVA_OPTS", "-Xmx192m -XX:MaxDirectMemorySize=192m"),
            "--data",
            "data");
    cluster = ClusterFile.read(node.clusterFile());
    publisherToken = owner("orders");
    publisher = node.channel(publisherToken).build();
    inputs = ExpensiveInput.forAllMethods(publisher);
    assertThat(inputs)
        .map(ExpensiveInput::method)
        .contains(PUBLISH, "flotilla.internal.v1.PeerService/Hello", "grpc.health.v1.Health/Watch");
  }

  @AfterAll
  static void stop() {
    publisher.shutdownNow();
    node.close();
  }

  @AfterEach
  void theNodeLives() {
    assertThat(folder.resolve("data/node-1/log.txt")).content().doesNotContain("OutOf", "ERROR");
    publish(publisher);
  }

  @Test
  void forgedTokensAndUsersWithoutRightsLeaveAPublisherHalfOfItsRate() {
    // The signature is well-formed, so the node must check it.
    String one = cluster.adminToken("one", Instant.now());
    String other = cluster.adminToken("other", Instant.now());
    String forged =
        one.substring(0, one.lastIndexOf('.')) + other.substring(other.lastIndexOf('.'));
    String mallory = user("mallory", List.of());
    String trudy = user("trudy", List.of());
    List<ExpensiveInput> all = shuffled();
    int half = all.size() / 2;

    // The node rations each caller's CPU time, so callers that send side by side finish sooner.
    try (Flood first = new Flood(node.channel(mallory), all.subList(0, half), 30);
        Flood second = new Flood(node.channel(trudy), all.subList(half, all.size()), 30);
        Flood stranger = new Flood(node.channel(forged), all, 900)) {
      List.of(first, second, stranger).forEach(ExpensiveCallersTest::assertAllAnswered);
      ManagedChannel newLogin = node.channel(publisherToken).build();
      publish(newLogin);
      newLogin.shutdownNow();
    }
    assertHalfOfTheRateIsLeft("a user without rights", mallory, 60);
    assertHalfOfTheRateIsLeft("forged tokens", forged, 900);
  }

  @Test
  void aFloodOfHandshakesIsDelayedAndANewLoginGetsThrough() throws Exception {
    SSLEngine engine = SSLContext.getDefault().createSSLEngine();
    engine.setUseClientMode(true);
    ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
    engine.wrap(ByteBuffer.allocate(0), hello);
    ExecutorService strangers = Executors.newCachedThreadPool();
    for (int i = 0; i < 20; i++) {
      var unused =
          strangers.submit(() -> {
            while (!strangers.isShutdown()) {
              try (Socket socket =
                  new Socket("localhost", URI.create("//" + node.server()).getPort())) {
                socket.getOutputStream().write(hello.array(), 0, hello.position());
                socket.getInputStream().skipNBytes(1);
              }
            }
            return null;
          });
    }
    ManagedChannel newLogin = node.channel(publisherToken).build();
    try {
      Await.until("they are delayed", SOON, () -> metric("flotilla_budget_callers_delayed") > 0);

      publish(newLogin);
    } finally {
      strangers.shutdown();
      newLogin.shutdownNow();
    }
  }

  @Test
  void streamsThatInflateToSixteenMegabytesAreRejected() {
    var bomb =
        new ExpensiveInput(
            FETCH_STREAM, "zeros", ExpensiveInput.gzip(ExpensiveInput.zeros(16_000_000)));

    try (Flood flood = new Flood(node.channel(user("inflater", List.of())), List.of(bomb), 60)) {
      publishUntil(() -> !flood.results().isEmpty());

      assertThat(flood.results().get(bomb)).asString().contains("at most 1048576 bytes");
    }
  }

  @Test
  void halfSentMessagesCostTheirSenderItsConnection() throws Exception {
    byte[] piece = new byte[Frames.BYTES_MAX];
    Frames frames = new Frames(ownerOfEvent("halves", piece)).acknowledgeSettings();
    frames.repeat(
        300,
        f ->
            f.call(PUBLISH + "Stream")
                .announce(10 << 20)
                .repeat(30, g -> g.onStream(Frames.DATA, piece)));

    assertStopped(EVICTED, frames);
  }

  @Test
  void unreadResponsesCostTheirReaderItsConnection() throws Exception {
    byte[] value = new byte[60_000]; // A larger one would wait for its turn.
    random.nextBytes(value);
    String token = ownerOfEvent("unread", value);
    var request = FetchStreamRequest.newBuilder().setCreditBytes(1 << 20);
    for (int id = 1; id <= 5; id++) {
      var fetch = request.addAddBuilder().setFetchId(id).setTopic("unread");
      fetch.getStartBuilder().setKind(StartFrom.START_FROM_EARLIEST);
    }
    byte[] fetches = request.build().toByteArray();

    // The streams stay open, since a half-close would end them.
    assertStopped(
        EVICTED,
        new Frames(token)
            .repeat(
                900,
                f -> f.call(FETCH_STREAM).announce(fetches.length).onStream(Frames.DATA, fetches)));
  }

  @Test
  void stalledReadersOfABatchWithAMillionHeadersTakeTurns() throws Exception {
    String token = owner("headers");
    Event.Builder event =
        Event.newBuilder().setValue(ByteString.copyFrom(new byte[1_000])).setTimestampUnixMs(1);
    for (int i = 0; i < 100; i++) {
      event.addHeadersBuilder().setKey("h");
    }
    PublishStreamRequest.Builder batch = PublishStreamRequest.newBuilder();
    batch
        .getBatchBuilder()
        .setTopic("headers")
        .setEncoded(
            BatchCodec.encode(
                Collections.nCopies(10_000, event.build()), Compression.COMPRESSION_ZSTD));
    ManagedChannel own = node.channel(token).build();
    var stream =
        ClientCalls.blockingBidiStreamingCall(
            own,
            ProducerServiceGrpc.getPublishStreamMethod(),
            CallOptions.DEFAULT.withDeadlineAfter(SOON));
    stream.write(
        PublishStreamRequest.newBuilder().setOpen(OpenPublish.getDefaultInstance()).build());
    assertThat(stream.read().hasOpened()).isTrue();
    stream.write(batch.build());
    Await.until("it is stored", SOON, () -> stream.read().hasAck());
    own.shutdownNow();

    // The heap has room for only a few, so the later readers need the turns of the earlier ones.
    assertGrows(
        "flotilla_delivered_events_total",
        metric("flotilla_delivered_events_total") + 7 * 10_000,
        new Frames(token).repeat(100, f -> f.call(SUBSCRIBE).message(subscribe("headers"))));
  }

  private static byte[] subscribe(String topic) {
    SubscribeRequest.Builder request = SubscribeRequest.newBuilder().setTopic(topic);
    request.getStartBuilder().setKind(StartFrom.START_FROM_EARLIEST);
    return request.build().toByteArray();
  }

  private List<ExpensiveInput> shuffled() {
    List<ExpensiveInput> order = new ArrayList<>(inputs);
    Collections.shuffle(order, random);
    return order;
  }

  private static void assertAllAnswered(Flood flood) {
    publishUntil(flood::allAnswered);
    flood
        .results()
        .forEach((input, status) ->
            assertThat(status.getCode())
                .as("%s: %s", input, status)
                .isNotIn(Status.Code.INTERNAL, Status.Code.UNKNOWN, Status.Code.UNIMPLEMENTED));
  }

  /** Compares short periods with and without a flood. */
  private void assertHalfOfTheRateIsLeft(String caller, String token, int calls) {
    List<Double> ratios = new ArrayList<>();
    // Other work on the machine distorts single rounds. More rounds settle a low median.
    while (ratios.size() < ROUNDS || (ratios.size() < 3 * ROUNDS && median(ratios) <= 0.5)) {
      double alone = publishesPerSecond();
      try (Flood flood = new Flood(node.channel(token), shuffled(), calls)) {
        publishUntil(() -> !flood.results().isEmpty());
        var unused = publishesPerSecond(); // The caller uses the CPU time that it has saved.
        ratios.add(publishesPerSecond() / alone);
      }
    }
    System.out.println(caller + ": " + inputs.size() + " inputs, rates " + ratios);
    assertThat(median(ratios)).as("the median rate beside %s", caller).isGreaterThan(0.5);
  }

  private static double median(List<Double> values) {
    return values.stream().sorted().toList().get((values.size() - 1) / 2);
  }

  private static void assertStopped(String counter, Frames frames) throws Exception {
    assertGrows(counter, metric(counter), frames);
  }

  /** Sends the frames, and reads nothing. Keeps the connection alive, however slow the node is. */
  private static void assertGrows(String counter, double before, Frames frames) throws Exception {
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(null, new TrustManager[] {cluster.trust()}, null);
    int port = URI.create("//" + node.server()).getPort();
    try (SSLSocket socket = (SSLSocket) tls.getSocketFactory().createSocket("localhost", port)) {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {"h2"});
      socket.setSSLParameters(parameters);
      try {
        socket.getOutputStream().write(frames.bytes());
        Await.until(
            counter + " grows",
            SOON,
            () -> {
              socket.getOutputStream().write(Frames.keepAlive());
              return metric(counter) > before;
            });
      } catch (SocketException | SSLException closed) {
        assertThat(metric(counter)).as("%s after %s", counter, closed).isGreaterThan(before);
      }
    }
    Await.until("all is released", SOON, () -> metric("flotilla_budget_used_ratio") < 0.01);
  }

  private static double metric(String name) throws IOException {
    JsonNode port =
        JsonMapper.shared()
            .readTree(folder.resolve("data/cluster.json").toFile())
            .findValue("http_port");
    var scrape = URI.create("http://localhost:" + port + "/metrics").toURL().openConnection();
    scrape.setRequestProperty("Authorization", "Bearer " + cluster.metricsToken());
    try (InputStream text = scrape.getInputStream()) {
      return new String(text.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith(name))
          .mapToDouble(line -> Double.parseDouble(line.substring(line.indexOf(' '))))
          .max()
          .orElseThrow();
    }
  }

  private static double publishesPerSecond() {
    long begin = System.nanoTime();
    int count = 0;
    for (; System.nanoTime() - begin <= WINDOW.toNanos(); count++) {
      publish(publisher);
    }
    return count * 1e9 / (double) (System.nanoTime() - begin);
  }

  /** Publishes at a modest rate, since none is measured. */
  private static void publishUntil(BooleanSupplier done) {
    long begin = System.nanoTime();
    while (!done.getAsBoolean()) {
      assertThat(Duration.ofNanos(System.nanoTime() - begin)).isLessThan(SOON);
      publish(publisher);
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }

  private static void publish(ManagedChannel channel) {
    publish(channel, "orders", new byte[100]);
  }

  private static void publish(ManagedChannel channel, String topic, byte[] value) {
    PublishRequest.Builder request = PublishRequest.newBuilder().setTopic(topic);
    request.addEventsBuilder().setValue(ByteString.copyFrom(value));
    var unused =
        ProducerServiceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(30, TimeUnit.SECONDS)
            .publish(request.build());
  }

  /** Creates a topic, and a user of the same name who may do everything with it. */
  private static String owner(String topic) {
    try (FlotillaClient admin = node.client()) {
      admin.admin().createTopic(NewTopic.of(topic, 1));
    }
    return user(
        topic,
        List.of(new AccessRule(Operation.OPERATION_ALL, Resource.RESOURCE_TOPIC, topic, false)));
  }

  /** Also publishes as that user. It has then used a permission, so its reads are not delayed. */
  private static String ownerOfEvent(String topic, byte[] value) {
    String token = owner(topic);
    ManagedChannel own = node.channel(token).build();
    publish(own, topic, value);
    own.shutdownNow();
    return token;
  }

  private static String user(String name, List<AccessRule> rules) {
    try (FlotillaClient admin = node.client()) {
      return admin.access().createUser(name, List.of(), rules);
    }
  }
}
