package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Position;
import io.flotilla.client.Producer;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.FaultProxy;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.harness.Wire;
import io.flotilla.cluster.workload.Batches;
import io.flotilla.cluster.workload.RawStream;
import io.flotilla.cluster.workload.ReplicaDump;
import io.flotilla.proto.v1.Ack;
import io.flotilla.proto.v1.OpenPublish;
import io.flotilla.proto.v1.ProducerSession;
import io.flotilla.proto.v1.PublishBatch;
import io.flotilla.proto.v1.PublishStreamResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A producer loses its connection while publishing. It cannot know what was written, and retries.
 */
class CutProducerTest {
  private static final int ROUNDS = 5;
  private static final int EVENTS_PER_ROUND = 200;
  private static final int UNANSWERED = 4;

  @RegisterExtension static final TestCluster cluster = TestCluster.shared();

  @Test
  void javaProducerThatIsCutOffWritesEverythingOnce() {
    cluster.createTopic("cut-java", 1);
    try (FaultProxy proxy = FaultProxy.to(cluster.node(1).clientPort());
        FlotillaClient client = throughProxy(proxy);
        Producer producer = client.producer()) {
      List<CompletableFuture<Position>> responses = new ArrayList<>();
      for (int round = 0; round < ROUNDS; round++) {
        for (int i = 0; i < EVENTS_PER_ROUND; i++) {
          responses.add(producer.publish("cut-java", Event.of("key", "event " + responses.size())));
        }
        CompletableFuture<Position> firstOfRound = responses.get(round * EVENTS_PER_ROUND);
        Await.until("answers of the round come in", SOON, firstOfRound::isDone);
        if (round % 2 == 0) {
          proxy.cut();
        } else {
          proxy.halfOpen();
          proxy.cut();
        }
        proxy.heal();
      }
      producer.flush();

      for (int i = 0; i < responses.size(); i++) {
        assertThat(responses.get(i))
            .isCompletedWithValueMatching(position -> position.offset() >= 0);
        assertThat(responses.get(i).join().offset()).isEqualTo(i);
      }
      System.out.println("cut producer: " + producer.stats());
    }
    assertHoldsEventsInOrder("cut-java", ROUNDS * EVENTS_PER_ROUND);
  }

  @Test
  void aResumedRawStreamGetsTheOriginalOffsets() {
    cluster.createTopic("cut-raw", 1);
    ProducerSession producer;
    int first;
    try (FaultProxy proxy = FaultProxy.to(cluster.node(1).clientPort());
        Wire wire = Wire.to(proxy.port());
        RawStream stream = RawStream.on(wire)) {
      producer = stream.open(OpenPublish.getDefaultInstance()).getProducer();
      first = writeUnanswered(proxy, stream);
      proxy.cut();
    }

    int end = first + UNANSWERED + 2;
    try (RawStream again = RawStream.on(cluster.wire(2))) {
      OpenPublish resume = OpenPublish.newBuilder().setResume(producer).build();
      assertThat(again.open(resume).getProducer()).isEqualTo(producer);
      for (int sequence = first; sequence < end; sequence++) {
        Ack ack = acknowledged(again, sequence);
        assertThat(ack.getDuplicate()).isEqualTo(sequence < first + UNANSWERED);
      }
    }
    assertHoldsEventsInOrder("cut-raw", end);
  }

  /**
   * Writes batches whose responses are withheld; returns the first of them. The leader of a new
   * topic may change meanwhile and reject some. Then these are resolved and the next ones are sent.
   */
  private static int writeUnanswered(FaultProxy proxy, RawStream stream) {
    acknowledged(stream, 0);
    for (int first = 1; first <= ROUNDS * UNANSWERED; first += UNANSWERED) {
      int end = first + UNANSWERED;
      proxy.halfOpen();
      IntStream.range(first, end).forEach(sequence -> stream.send(batch("cut-raw", sequence)));
      if (Await.holds(
          Duration.ofSeconds(60).dividedBy(ROUNDS), () -> highWatermark("cut-raw") == end)) {
        return first;
      }
      proxy.heal();
      IntStream.range(first, end)
          .mapToObj(sequence -> stream.next())
          .filter(PublishStreamResponse::hasReject)
          .forEach(refused -> System.out.println("cut producer: " + refused.getReject()));
      IntStream.range(first, end).forEach(sequence -> acknowledged(stream, sequence));
    }
    throw new AssertionError("no batches were written without an answer in " + ROUNDS + " rounds");
  }

  private static Ack acknowledged(RawStream stream, int sequence) {
    PublishStreamResponse response = stream.settle(batch("cut-raw", sequence));
    assertThat(response.hasAck()).as("%s", response).isTrue();
    assertThat(response.getAck().getBatchId()).isEqualTo(sequence);
    assertThat(response.getAck().getFirstOffset()).isEqualTo(sequence);
    return response.getAck();
  }

  private static FlotillaClient throughProxy(FaultProxy proxy) {
    return FlotillaClient.builder("127.0.0.1:" + proxy.port()).routeToLeaders(false).build();
  }

  private static PublishBatch batch(String topic, int sequence) {
    return PublishBatch.newBuilder()
        .setBatchId(sequence)
        .setTopic(topic)
        .setPartition(0)
        .setFirstSequence(sequence)
        .setEncoded(Batches.plain(Batches.event("key", "event " + sequence)))
        .build();
  }

  private static long highWatermark(String topic) {
    return cluster.replicas().stream()
        .filter(replica -> replica.getTopic().equals(topic))
        .mapToLong(replica -> replica.getHighWatermark())
        .max()
        .orElse(-1);
  }

  private static void assertHoldsEventsInOrder(String topic, int count) {
    cluster.awaitCaughtUp();
    List<String> expected = IntStream.range(0, count).mapToObj(i -> "event " + i).toList();
    cluster
        .ids()
        .forEach(
            node ->
                assertThat(ReplicaDump.read(cluster.wire(node), topic, 0))
                    .extracting(event -> event.getEvent().getValue().toStringUtf8())
                    .isEqualTo(expected));
  }
}
