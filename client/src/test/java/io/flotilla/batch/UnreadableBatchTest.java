package io.flotilla.batch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupConsumer;
import io.flotilla.client.GroupOptions;
import io.flotilla.client.Producer;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.SkippedEvents;
import io.flotilla.client.StartPosition;
import io.flotilla.client.SubscribeOptions;
import io.flotilla.client.Subscriber;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.toy.ToyCluster;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.EventBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests batches that are stored as the producer sent them but cannot be decoded. */
@Timeout(60)
class UnreadableBatchTest {

  private static final Duration LONG = Duration.ofSeconds(20);
  private static final TopicPartition T0 = new TopicPartition("t", 0);

  private final List<SkippedEvents> passedOver = new CopyOnWriteArrayList<>();
  private ToyCluster cluster = new ToyCluster(1);
  private FlotillaClient client =
      FlotillaClient.builder(cluster.servers()).onSkipped(passedOver::add).build();

  @BeforeEach
  void fiveEvents() {
    cluster.create("t", 1);
    try (Producer producer = client.producer()) {
      for (int i = 0; i < 5; i++) {
        producer.publish("t", Event.of("k", "v" + i)).join();
      }
    }
  }

  @AfterEach
  void close() {
    client.close();
    cluster.close();
  }

  static Stream<EventBatch> unreadable() {
    byte[] garbage = "no frame at all".getBytes(java.nio.charset.StandardCharsets.US_ASCII);
    byte[] nothing = new byte[garbage.length];
    return Stream.of(
        sealed(Compression.COMPRESSION_ZSTD, garbage),
        sealed(Compression.COMPRESSION_LZ4, garbage),
        sealed(Compression.COMPRESSION_NONE, garbage),
        BatchCodec.encode(nothing, nothing.length, 1, 1, Compression.COMPRESSION_ZSTD),
        BatchCodec.encode(new byte[] {0x0a, 0, 0x0a, 0}, 4, 1, 1, Compression.COMPRESSION_LZ4));
  }

  private static EventBatch sealed(Compression compression, byte[] payload) {
    EventBatch.Builder batch =
        EventBatch.newBuilder()
            .setCompression(compression)
            .setEventCount(1)
            .setUncompressedBytes(payload.length)
            .setPayload(ByteString.copyFrom(payload));
    return batch.setCrc32C(BatchChecksum.of(batch)).build();
  }

  @ParameterizedTest
  @MethodSource("unreadable")
  void aSubscriberGetsTheEventsAroundItAndIsNotified(EventBatch bad) {
    cluster.change("t", 0, 1, stored -> bad);
    cluster.change("t", 0, 4, stored -> bad);
    List<String> values = new ArrayList<>();
    SubscribeOptions options =
        SubscribeOptions.builder().topic("t").from(StartPosition.earliest()).untilEnd(true).build();
    try (Subscriber subscriber = client.subscribe(options)) {
      subscriber.forEach(event -> values.add(event.valueText()));
      assertThat(subscriber.positions().offsets()).containsEntry(0, 5L);
    }
    assertThat(values).containsExactly("v0", "v2", "v3");
    assertThat(passedOver).extracting(SkippedEvents::partition).containsOnly(T0);
    assertThat(passedOver).extracting(SkippedEvents::from).containsExactly(1L, 4L);
    assertThat(passedOver).extracting(SkippedEvents::to).containsExactly(2L, 5L);
  }

  @ParameterizedTest
  @MethodSource("unreadable")
  void aGroupGetsTheEventsAroundItAndCommitsPastIt(EventBatch bad) {
    cluster.change("t", 0, 0, stored -> bad);
    cluster.change("t", 0, 2, stored -> bad);
    GroupOptions options =
        GroupOptions.builder().group("g").topics("t").from(StartPosition.earliest()).build();
    List<ReceivedEvent> events = new ArrayList<>();
    try (GroupConsumer consumer = client.join(options)) {
      while (events.size() < 3) {
        events.addAll(consumer.poll(LONG));
      }
      consumer.commit();
    }
    assertThat(events).extracting(ReceivedEvent::valueText).containsExactly("v1", "v3", "v4");
    assertThat(cluster.committed("g", "t", 0)).isEqualTo(5);
    assertThat(passedOver).extracting(SkippedEvents::from).containsExactly(0L, 2L);
  }
}
