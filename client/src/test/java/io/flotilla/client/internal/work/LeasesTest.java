package io.flotilla.client.internal.work;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.WorkOptions;
import io.flotilla.client.internal.work.Leases.Lease;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What a worker does with its events in the races that a cluster seldom shows. */
class LeasesTest {

  private static final WorkOptions OPTIONS = WorkOptions.of("g", "t");

  private Leases leases = new Leases(OPTIONS);

  /** The key is the first letter of the ack id. */
  private Lease add(String ackId) {
    byte[] key = ackId.substring(0, 1).getBytes(UTF_8);
    Instant time = Instant.EPOCH;
    Lease lease = new Lease(ackId, new ReceivedEvent("t", 0, 0, time, time, key, null, List.of()));
    leases.add(lease);
    return lease;
  }

  @Test
  void anEventWaitsForTheHandlerOfItsKeyAndOthersPass() {
    Lease old = add("a1");
    Lease again = add("a2");
    Lease other = add("b1");

    assertThat(leases.begin()).isSameAs(old);
    assertThat(leases.begin()).isSameAs(other);
    assertThat(leases.begin()).isNull();
    leases.end(old, Answer.ACK);
    assertThat(leases.begin()).isSameAs(again);
  }

  @Test
  void anExpiredEventIsReleasedAndNeverBegun() {
    add("a1");

    assertThat(leases.expire(List.of("a1", "unknown"))).isEmpty();

    assertThat(leases.begin()).isNull();
    assertThat(leases.takeUnsent()).containsExactly(Answer.RELEASE.request(List.of("a1")));
  }

  @Test
  void anEventThatWaitsTooLongIsReleased() {
    leases = new Leases(OPTIONS.lease(Duration.ofMillis(100)));
    add("a1");

    await()
        .pollInSameThread()
        .until(
            () -> {
              leases.releaseOverdue();
              return !leases.hasWaiting();
            });

    assertThat(leases.takeUnsent()).containsExactly(Answer.RELEASE.request(List.of("a1")));
  }

  @Test
  void aNewStreamGetsAnAnswerForAllThatItsJoinHasNamed() {
    for (String ackId : List.of("a1", "b1", "c1")) {
      add(ackId);
      leases.end(requireNonNull(leases.begin()), Answer.ACK);
    }
    assertThat(leases.takeUnsent()).hasSize(1);
    List<String> named = leases.inProgress();
    assertThat(leases.result("a1", true)).as("on the old stream").isNotNull();

    leases.repeatAnswers(named);

    assertThat(leases.takeUnsent())
        .containsExactly(
            Answer.ACK.request(List.of("b1", "c1")), Answer.RELEASE.request(List.of("a1")));
  }
}
