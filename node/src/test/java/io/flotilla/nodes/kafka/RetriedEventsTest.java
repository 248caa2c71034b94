package io.flotilla.nodes.kafka;

import static io.flotilla.nodes.fixture.ClusterFixture.event;
import static io.flotilla.nodes.fixture.ClusterFixture.rejection;
import static io.flotilla.proto.state.v1.Cleanup.CLEANUP_COMPACT;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_EVENT_TOO_LARGE;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_MISSING_KEY;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_SEQUENCE_GAP;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_UNKNOWN_PRODUCER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.hash.Hashing;
import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.Murmur2;
import io.flotilla.client.Cleanup;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicChange;
import io.flotilla.client.TopicSettings;
import io.flotilla.nodes.fixture.LocalCluster;
import io.flotilla.nodes.fixture.Responses;
import io.flotilla.nodes.fixture.StubProducer;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.EventList;
import io.flotilla.proto.v1.OpenPublish;
import io.flotilla.proto.v1.ProducerServiceGrpc;
import io.flotilla.proto.v1.PublishBatch;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishStreamRequest;
import io.flotilla.proto.v1.PublishStreamResponse;
import io.flotilla.proto.v1.ScheduleEventRequest;
import io.flotilla.proto.v1.ScheduleServiceGrpc;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** On any node, stored events are never refused, and new ones are never taken for a retry. */
class RetriedEventsTest {
  private static final List<Integer> NODES = List.of(1, 2, 3);
  private static final String LARGE = "x".repeat(2_000);
  private static final TopicSettings SMALL = TopicSettings.NONE.withMessageBytesMax(1_024);

  @AutoClose private static KafkaCluster cluster;
  private static FlotillaClient client;

  private String topic;
  private StubProducer producer;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    cluster = new KafkaCluster(NODES.size(), dir);
    client = cluster.own(FlotillaClient.connect(cluster.nodes.servers().getFirst()));
  }

  @BeforeEach
  void open(TestInfo test) {
    topic = test.getTestMethod().orElseThrow().getName();
    client.admin().createTopic(NewTopic.of(topic, 3));
    producer = StubProducer.open(stub(1), "");
  }

  private static ProducerServiceGrpc.ProducerServiceBlockingStub stub(int node) {
    return ProducerServiceGrpc.newBlockingStub(cluster.nodes.channel(node));
  }

  private void tighten(TopicSettings settings) {
    client.admin().alterTopic(TopicChange.of(topic, settings));
    for (int node : NODES) {
      await()
          .until(() -> {
            var known = cluster.nodes.router(node).image().existingTopic(topic, 0);
            return known.compacts() || known.settings().hasMessageBytesMax();
          });
    }
  }

  private PublishStreamResponse streamed(int node, int sequence, String value) {
    var batch = PublishBatch.newBuilder().setTopic(topic).setFirstSequence(sequence);
    batch.getEventsBuilder().addEvents(event(value));
    return streamed(node, batch);
  }

  private PublishStreamResponse streamed(int node, PublishBatch.Builder batch) {
    Responses<PublishStreamRequest, PublishStreamResponse> responses = new Responses<>();
    var stream = ProducerServiceGrpc.newStub(cluster.nodes.channel(node)).publishStream(responses);
    var request = PublishStreamRequest.newBuilder();
    stream.onNext(request.setOpen(OpenPublish.newBuilder().setResume(producer.session())).build());
    stream.onNext(request.setBatch(batch).build());
    stream.onCompleted();
    return responses.awaitEnd().stream().filter(r -> r.hasAck() || r.hasReject()).findAny().get();
  }

  @Test
  void aRequestForManyPartitionsGetsItsFirstPositions() {
    var request = producer.request(topic, 0).addEvents(event(LARGE));
    for (int key = 0; key < 20; key++) {
      request.addEvents(event("small").toBuilder().setKey(event("" + key).getValue()));
    }
    var first = stub(1).publish(request.build());

    tighten(SMALL);

    for (int node : NODES) {
      assertThat(stub(node).publish(request.build()))
          .isEqualTo(first.toBuilder().setDuplicate(true).build());
      for (var other :
          List.of(request.clone().setFirstSequence(21), request.clone().setEvents(1, event("b")))) {
        assertThat(rejection(() -> stub(node).publish(other.build())).reason())
            .isEqualTo(ERROR_REASON_EVENT_TOO_LARGE);
      }
    }
    assertThat(LocalCluster.read(client, topic)).hasSize(21);
  }

  /** As if the events had arrived between the check that the topic is empty and its change. */
  private void growAndCompact() {
    client.admin().alterTopic(TopicChange.of(topic, TopicSettings.NONE).withPartitions(7));
    var command = MetadataCommand.newBuilder();
    command.getAlterTopicBuilder().setName(topic).getSetBuilder().setCleanup(CLEANUP_COMPACT);
    cluster.nodes.router(1).propose(command.build(), Duration.ofSeconds(30), null).join();
    tighten(TopicSettings.NONE.withCleanup(Cleanup.COMPACT));
  }

  private PublishRequest keyed() {
    var request = producer.request(topic, 0);
    for (int key = 0; key < 20; key++) {
      request.addEvents(event("v").toBuilder().setKey(event("" + key).getValue()));
    }
    return request.build();
  }

  @Test
  void aRequestThatRacedWithAddedPartitionsIsStoredOnce() {
    var first = stub(1).publish(keyed());

    growAndCompact();

    for (int node : NODES) {
      assertThat(stub(node).publish(keyed()))
          .isEqualTo(first.toBuilder().setDuplicate(true).build());
      var next = keyed().toBuilder().setFirstSequence(20).build();
      assertThat(rejection(() -> stub(node).publish(next)).reason())
          .isEqualTo(ERROR_REASON_UNKNOWN_PRODUCER);
    }
    assertThat(LocalCluster.read(client, topic)).hasSize(20);
  }

  @Test
  void suchARequestIsFinishedIfAPartOfItIsStored() {
    var all = EventList.newBuilder().addAllEvents(keyed().getEventsList()).build();
    var first =
        all.getEventsList().stream()
            .filter(one -> Murmur2.partition(one.getKey().toByteArray(), 3) == 0)
            .map(one -> one.toBuilder().setTimestampUnixMs(System.currentTimeMillis()).build())
            .toList();
    var part = PublishBatch.newBuilder().setTopic(topic).setFirstSequence(0);
    part.setFingerprint(Hashing.crc32c().hashBytes(all.toByteArray()).asInt() | 1);
    part.setEncoded(BatchCodec.encode(first, Compression.COMPRESSION_NONE));
    assertThat(streamed(1, part).hasAck()).isTrue();

    growAndCompact();

    assertThat(stub(2).publish(keyed()).getPositionsList()).hasSize(20);
    assertThat(LocalCluster.read(client, topic)).hasSize(20);
  }

  @Test
  void aBatchOfAStreamIsAcknowledgedAgain() {
    producer.publish(topic, 0, 0);
    assertThat(streamed(1, 1, "no key").hasAck()).isTrue();

    tighten(TopicSettings.NONE.withCleanup(Cleanup.COMPACT));

    for (int node : NODES) {
      assertThat(streamed(node, 1, "no key").getAck().getFirstOffset()).isOne();
      assertThat(streamed(node, 2, "no key").getReject().getFailure().getReason())
          .isEqualTo(ERROR_REASON_MISSING_KEY);
    }
  }

  @Test
  void otherEventsWithTheSequenceOfStoredOnesAreRejected() {
    producer.publish(topic, 0, 0);

    var other = producer.request(topic, 0).setPartition(0).addEvents(event("other")).build();
    for (int node : NODES) {
      assertThat(rejection(() -> stub(node).publish(other)).reason())
          .isEqualTo(ERROR_REASON_SEQUENCE_GAP);
      assertThat(streamed(node, 0, "other").getReject().getFailure().getReason())
          .isEqualTo(ERROR_REASON_SEQUENCE_GAP);
      assertThat(streamed(node, 0, "e0").getAck().getDuplicate()).isTrue();
    }
  }

  @Test
  void anErrorNamesThePartitionsThatHaveStoredTheirEvents() {
    var keyed = event("a").toBuilder().setKey(event("a").getValue());
    var request = producer.request(topic, 0).addEvents(keyed);
    assertThat(stub(1).publish(request.build()).getPositions(0).getPartition()).isOne();

    request.addEvents(event(LARGE).toBuilder().setKey(event("d").getValue()));
    var why = rejection(() -> stub(1).publish(request.build()));
    tighten(SMALL);
    var again = rejection(() -> stub(1).publish(request.build()));

    assertThat(List.of(why.reason(), again.reason()))
        .containsExactly(ERROR_REASON_SEQUENCE_GAP, ERROR_REASON_EVENT_TOO_LARGE);
    assertThat(List.of(why, again))
        .map(one -> one.metadata().get("stored_partitions"))
        .containsOnly("" + Murmur2.partition(request.getEvents(1).getKey().toByteArray(), 3));
  }

  @Test
  void aScheduledEventGetsItsStatusEvenAfterPartitionsWereAdded() {
    var request = ScheduleEventRequest.newBuilder().setTopic(topic).setId("a").setDelayMs(600_000);
    request.setEvent(event(LARGE));
    var first =
        ScheduleServiceGrpc.newBlockingStub(cluster.nodes.channel(1))
            .scheduleEvent(request.build());

    client.admin().alterTopic(TopicChange.of(topic, TopicSettings.NONE).withPartitions(7));
    tighten(SMALL);

    for (int node : NODES) {
      var stub = ScheduleServiceGrpc.newBlockingStub(cluster.nodes.channel(node));
      assertThat(stub.scheduleEvent(request.build())).isEqualTo(first);
      for (var other : List.of(request.clone().setId("b"), request.clone().setRevision(1))) {
        assertThat(rejection(() -> stub.scheduleEvent(other.build())).reason())
            .isEqualTo(ERROR_REASON_EVENT_TOO_LARGE);
      }
    }
    assertThat(client.scheduler().list(topic)).hasSize(1);
  }

  @Test
  void aKafkaBatchGetsItsFirstOffset() throws Exception {
    producer.publish(topic, 0, 0);
    try (var leader = new RawClient(cluster.port(Records.leader(cluster, topic, 1, 2, 3)));
        var first = new RawClient(cluster.singlePort(1));
        var second = new RawClient(cluster.singlePort(2))) {
      long id = newProducer(leader);
      var record = Records.record(1, "k", LARGE);
      assertThat(Records.send(leader, topic, Records.numbered(id, 0, 0, record)).baseOffset())
          .isOne();

      tighten(SMALL);

      for (RawClient any : List.of(leader, first, second)) {
        assertThat(Records.send(any, topic, Records.numbered(id, 0, 0, record)).baseOffset())
            .isOne();
        var other = Records.record(1, "other", LARGE);
        for (var batch :
            List.of(Records.numbered(id, 0, 1, record), Records.numbered(id, 0, 0, other))) {
          assertThat(Records.send(any, topic, batch).errorCode())
              .isEqualTo(Errors.MESSAGE_TOO_LARGE.code());
        }
      }
    }
  }

  /**
   * KafkaJS and franz-go take back the sequence of a request that failed, and KafkaJS gives a retry
   * new timestamps. Reported in https://github.com/twmb/franz-go/issues/1217
   */
  @Test
  void newKafkaRecordsWithAUsedSequenceAreStoredOnce() throws Exception {
    try (var leader = new RawClient(cluster.port(Records.leader(cluster, topic, 1, 2, 3)))) {
      long id = newProducer(leader);
      List<Long> offsets = new ArrayList<>();
      for (String sent :
          List.of("0 a", "0 a", "0 b", "0 b", "0 a", "1 c", "0 b", "0 late", "2 d")) {
        Header[] attempt = {new RecordHeader("attempt", new byte[offsets.size()])};
        var record =
            new SimpleRecord(offsets.size(), null, sent.substring(2).getBytes(UTF_8), attempt);
        var batch = Records.numbered(id, 0, Integer.parseInt(sent.substring(0, 1)), record);
        offsets.add(Records.send(leader, topic, batch).baseOffset());
      }

      assertThat(offsets).containsExactly(0L, 0L, 1L, 1L, 0L, 2L, 1L, -1L, 3L);
      assertThat(LocalCluster.read(client, topic)).containsExactly("a", "b", "c", "d");
    }
  }

  private static long newProducer(RawClient node) throws IOException {
    var request = new InitProducerIdRequestData().setTransactionalId(null);
    return node.call(5, request, InitProducerIdResponseData.class).producerId();
  }
}
