package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupConsumer;
import io.flotilla.client.GroupOptions;
import io.flotilla.client.PartitionOffsetInfo;
import io.flotilla.client.Producer;
import io.flotilla.client.ReadPositions;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.StartPosition;
import io.flotilla.client.SubscribeOptions;
import io.flotilla.client.Subscriber;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.Script;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.nodes.fixture.Readers;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.ConsumerServiceGrpc;
import io.flotilla.proto.v1.SubscribeRequest;
import io.flotilla.proto.v1.SubscribeResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A topic gets more partitions while programs write and read it. */
class MorePartitionsTest {
  private static final Duration POLL = Duration.ofMillis(200);
  private static final String TOPIC = "growing";
  private static final int KEYS = 200;

  @RegisterExtension static final TestCluster cluster = TestCluster.shared();

  private static void publish(Producer producer, String value) {
    CompletableFuture.allOf(
            IntStream.range(0, KEYS)
                .mapToObj(key -> producer.publish(TOPIC, Event.of("key-" + key, value)))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }

  private static Script.Result flotilla(String command) {
    return cluster.flotilla((command + " --server " + cluster.server(1)).split(" ", -1));
  }

  /** Reads this many events and checks that none is a duplicate. */
  private static void require(int events, Function<Duration, List<ReceivedEvent>> reader) {
    List<String> received = new ArrayList<>();
    Await.until(
        events + " events are read",
        SOON,
        () -> {
          reader.apply(POLL).forEach(e -> received.add(e.partition() + "@" + e.offset()));
          return received.size() >= events;
        });
    assertThat(received).doesNotHaveDuplicates().hasSize(events);
  }

  private static ConsumerServiceGrpc.ConsumerServiceBlockingStub consumer() {
    return ConsumerServiceGrpc.newBlockingStub(cluster.anyWire().channel())
        .withDeadlineAfter(SOON.toSeconds(), TimeUnit.SECONDS);
  }

  /** Reads all events and returns the end position. */
  private static ReadPositions readOld(FlotillaClient client) {
    SubscribeOptions all = Readers.wholeTopic(TOPIC).build();
    try (Subscriber subscriber = client.subscribe(all)) {
      require(KEYS, subscriber::poll);
      return subscriber.positions();
    }
  }

  private static boolean allPartitionsHaveEvents(FlotillaClient client) {
    return client.admin().listOffsets(TOPIC, StartPosition.latest()).stream()
        .map(PartitionOffsetInfo::offset)
        .allMatch(end -> Objects.requireNonNull(end) > 0);
  }

  @Test
  void clientsUseNewPartitionsWithoutLossOrDuplicates() {
    cluster.createTopic(TOPIC, 2);
    SubscribeOptions end =
        SubscribeOptions.builder().topic(TOPIC).from(StartPosition.latest()).build();
    GroupOptions group = Readers.groupFromEarliest(TOPIC, TOPIC).build();
    SubscribeRequest.Builder whole = SubscribeRequest.newBuilder().setTopic(TOPIC);
    whole.setStart(Position.newBuilder().setKind(StartFrom.START_FROM_EARLIEST));
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers());
        Producer producer = client.producer();
        Subscriber subscriber = client.subscribe(end);
        GroupConsumer member = client.join(group)) {
      Iterator<SubscribeResponse> stub = consumer().subscribe(whole.build());
      publish(producer, "old");
      ReadPositions saved = readOld(client);

      String alter = "topic alter " + TOPIC + " --partitions 6";
      String[] script = ("./flotilla " + alter + " --server " + cluster.server(1)).split(" ", -1);
      assertThat(Script.in(NodeProcess.home()).run(SOON, script).output())
          .contains("standard input is not a terminal", "--yes");
      Script.Result altered = flotilla(alter + " --yes").succeeded();
      assertThat(altered.output()).contains("partitions: 2 (topic) -> 6 (topic)");

      int rounds = 1;
      while (!allPartitionsHaveEvents(client)) { // The producer learns of them a moment later.
        publish(producer, "new");
        rounds++;
      }
      int all = rounds * KEYS;
      require(all, subscriber::poll);
      require(all, member::poll);
      int read = 0;
      while (read < all) {
        read += stub.next().getEventsCount();
      }
      assertThat(read).isEqualTo(all);
      try (Subscriber resumed =
          client.subscribe(SubscribeOptions.builder().topic(TOPIC).resume(saved).build())) {
        require(all - KEYS, resumed::poll);
      }
      SubscribeRequest.Builder later = SubscribeRequest.newBuilder().setTopic(TOPIC);
      saved.offsets().forEach((p, at) -> later.addResumeBuilder().setPartition(p).setOffset(at));
      assertThat(consumer().subscribe(later.setMaxEvents(all - KEYS).build()))
          .toIterable()
          .extracting(SubscribeResponse::getEventsCount)
          .satisfies(
              counts -> assertThat(counts.stream().mapToInt(c -> c).sum()).isEqualTo(all - KEYS));
      assertThat(flotilla("search " + TOPIC + " --key key-7 --from earliest").output())
          .as("where the key was, and where it is")
          .contains("old", "new");
    }
  }
}
