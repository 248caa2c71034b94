package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.workload.Batches;
import io.flotilla.cluster.workload.Rejection;
import io.flotilla.cluster.workload.ReplicaDump;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.OpenProducerRequest;
import io.flotilla.proto.v1.ProducerSession;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Sequences are checked against the log, not a leader's memory. Uses generated stubs only. */
@Tag("long")
@Tag("alone") // With two forks, it would start the shared nodes again.
class IdempotenceTest {
  @RegisterExtension static final TestCluster cluster = TestCluster.shared();

  @Test
  void theNextLeaderAnswersARetryWithTheOriginalOffset() {
    cluster.createTopic("repeated", 1);
    ProducerSession producer = openProducer("");
    long first = publish("repeated", producer, 0, "a").getPositions(0).getOffset();
    long second = publish("repeated", producer, 1, "b").getPositions(0).getOffset();

    int killed = cluster.awaitLeader("repeated", 0);
    cluster.kill(killed);
    cluster.awaitLeader("repeated", 0);

    PublishResponse repeated = publish("repeated", producer, 1, "b");
    assertThat(repeated.getDuplicate()).isTrue();
    assertThat(repeated.getPositions(0).getOffset()).isEqualTo(second);
    PublishResponse following = publish("repeated", producer, 2, "c");
    assertThat(following.getDuplicate()).isFalse();

    cluster.start(killed);
    cluster.awaitReady();
    cluster.awaitCaughtUp();

    cluster
        .ids()
        .forEach(
            node ->
                assertThat(ReplicaDump.read(cluster.wire(node), "repeated", 0))
                    .extracting(event -> event.getEvent().getValue().toStringUtf8())
                    .containsExactly("a", "b", "c"));
    assertThat(first).isZero();
  }

  @Test
  void gapIsRefusedAndNothingOfItIsWritten() {
    cluster.createTopic("gaps", 1);
    ProducerSession producer = openProducer("");
    publish("gaps", producer, 0, "a");

    Rejection rejection = Rejection.of(() -> publishOnce("gaps", producer, 5, "too early"));

    assertThat(rejection.reason()).isEqualTo(ErrorReason.ERROR_REASON_SEQUENCE_GAP);
    assertThat(publish("gaps", producer, 1, "b").getPositions(0).getOffset()).isEqualTo(1);
  }

  @Test
  void aRetryOlderThanTheLastFiveBatchesIsReportedAsTooOld() {
    cluster.createTopic("old", 1);
    ProducerSession producer = openProducer("");
    for (int sequence = 0; sequence < 7; sequence++) {
      publish("old", producer, sequence, "event " + sequence);
    }

    Rejection rejection = Rejection.of(() -> publishOnce("old", producer, 0, "event 0"));

    assertThat(rejection.reason()).isEqualTo(ErrorReason.ERROR_REASON_DUPLICATE_TOO_OLD);
  }

  @Test
  void newerHolderOfAProducerNameFencesTheEarlier() {
    cluster.createTopic("fenced", 1);
    ProducerSession earlier = openProducer("billing");
    publish("fenced", earlier, 0, "a");
    ProducerSession later = openProducer("billing");
    assertThat(later.getProducerId()).isEqualTo(earlier.getProducerId());
    assertThat(later.getEpoch()).isGreaterThan(earlier.getEpoch());
    publish("fenced", later, 0, "b");

    Rejection rejection = Rejection.of(() -> publishOnce("fenced", earlier, 1, "c"));

    assertThat(rejection.reason()).isEqualTo(ErrorReason.ERROR_REASON_PRODUCER_FENCED);
  }

  private static ProducerSession openProducer(String name) {
    OpenProducerRequest request = OpenProducerRequest.newBuilder().setName(name).build();
    return Await.value(
        "a producer is opened",
        SOON,
        () -> Optional.of(cluster.anyWire().producer().openProducer(request).getProducer()));
  }

  /** Repeats the same sequence until it is answered, as any client may. */
  private static PublishResponse publish(
      String topic, ProducerSession producer, int sequence, String value) {
    return Await.value(
        "sequence " + sequence + " is acknowledged",
        SOON,
        () -> Optional.of(publishOnce(topic, producer, sequence, value)));
  }

  private static PublishResponse publishOnce(
      String topic, ProducerSession producer, int sequence, String value) {
    return cluster
        .anyWire()
        .producer()
        .publish(
            PublishRequest.newBuilder()
                .setTopic(topic)
                .setPartition(0)
                .setProducer(producer)
                .setFirstSequence(sequence)
                .addEvents(Batches.event("key", value))
                .build());
  }
}
