package io.flotilla.cluster.check;

import static io.flotilla.cluster.check.Violation.Invariant.ACK_IS_KEPT;
import static io.flotilla.cluster.check.Violation.Invariant.DEAD_LETTER_IS_KEPT;
import static io.flotilla.cluster.check.Violation.Invariant.NO_PHANTOM;
import static io.flotilla.cluster.check.Violation.Invariant.ONE_LEASE_PER_KEY;
import static io.flotilla.cluster.check.Violation.Invariant.RETRY_IS_FAIR;
import static io.flotilla.cluster.check.Violation.Invariant.SCHEDULED_ONCE;
import static io.flotilla.cluster.check.Violation.Invariant.WORK_IS_DONE;
import static io.flotilla.cluster.check.WorkHistory.Answer.ACK;
import static io.flotilla.cluster.check.WorkHistory.Answer.NACK;
import static io.flotilla.cluster.check.WorkHistory.Answer.NONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.check.Violation.Invariant;
import io.flotilla.cluster.check.WorkHistory.Answer;
import io.flotilla.cluster.check.WorkHistory.Call;
import io.flotilla.cluster.check.WorkHistory.DeadLetter;
import io.flotilla.cluster.check.WorkHistory.Run;
import io.flotilla.cluster.check.WorkHistory.State;
import io.flotilla.cluster.check.WorkHistory.Stored;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Histories made by hand. Times are seconds. Events have two attempts, leases of 2 s, and a backoff
 * of 5 s.
 */
class WorkCheckTest {
  private static final long SECOND = 1_000_000_000;

  private final List<Stored> events = new ArrayList<>();
  private final List<DeadLetter> deadLetters = new ArrayList<>();
  private final List<Run> runs = new ArrayList<>();
  private final List<Call> calls = new ArrayList<>();

  private Stored event(String key, String value) {
    events.add(new Stored(0, events.size(), key, value));
    return events.get(events.size() - 1);
  }

  private void confirmed(Stored event, int attempt, long began, long ended, Answer answer) {
    long end = ended * SECOND;
    runs.add(
        new Run(
            "worker",
            event,
            attempt,
            began * SECOND,
            (began + 2) * SECOND,
            end,
            answer,
            end + 1,
            false));
  }

  private void unconfirmed(Stored event, int attempt, long began, long ended, Answer answer) {
    runs.add(
        new Run(
            "worker",
            event,
            attempt,
            began * SECOND,
            (began + 2) * SECOND,
            ended * SECOND,
            answer,
            null,
            false));
  }

  /** The event "later" is due at 10, and is said to be published at offset 0. */
  private void call(boolean cancels, long completed, State state) {
    calls.add(new Call("later", cancels, 10 * SECOND, completed * SECOND, state, 0, 0));
  }

  private List<Invariant> broken() {
    var history = new WorkHistory(2, Duration.ofSeconds(5), events, deadLetters, runs, calls);
    return WorkCheck.check(history).stream().map(Violation::invariant).distinct().toList();
  }

  @Test
  void retriesDeadLettersAndOtherKeysAreSound() {
    Stored poison = event("a", "poison");
    confirmed(poison, 1, 0, 1, NACK);
    confirmed(event("b", "beside it"), 1, 0, 1, ACK);
    confirmed(poison, 2, 6, 7, NACK);
    deadLetters.addAll(List.of(new DeadLetter(poison, 2), new DeadLetter(poison, 2)));
    unconfirmed(event("a", "after it"), 1, 8, 9, ACK);

    assertThat(broken()).isEmpty();
  }

  @Test
  void workersWhoseLeasesHaveEndedMayRunAtAnyTime() {
    Stored first = event("a", "first");
    unconfirmed(first, 1, 0, 20, NACK);
    confirmed(first, 3, 2, 3, ACK);
    confirmed(event("a", "second"), 1, 4, 5, ACK);
    confirmed(first, 2, 6, 9, ACK);

    assertThat(broken()).isEmpty();
  }

  @Test
  void aLateAckSettlesAnEventWhoseNextAttemptFails() {
    Stored event = event("a", "late");
    confirmed(event, 1, 0, 4, ACK);
    confirmed(event, 2, 3, 5, NACK);
    confirmed(event("a", "next"), 1, 6, 7, ACK);
    assertThat(broken()).isEmpty();
  }

  @Test
  void anEventThatNobodyGotIsFound() {
    event("a", "skipped");

    assertThat(broken()).containsExactly(WORK_IS_DONE);
  }

  @Test
  void anEventThatEndedWithItsWorkerIsFound() {
    unconfirmed(event("a", "lost"), 1, 0, 1, NONE);

    assertThat(broken()).containsExactly(WORK_IS_DONE);
  }

  @Test
  void anEventThatARejectedAckHasSettledIsFound() {
    runs.add(new Run("worker", event("a", "late"), 1, 0, 0, 1, ACK, null, true));

    assertThat(broken()).containsExactly(WORK_IS_DONE);
  }

  @Test
  void aDeliveryThatIsNotInTheTopicIsFound() {
    confirmed(new Stored(0, 0, "a", "invented"), 1, 0, 1, ACK);

    assertThat(broken()).containsExactly(NO_PHANTOM);
  }

  @ParameterizedTest
  @CsvSource({"3, 6", "0, 1"})
  void aKeyThatOverlapsOrOvertakesItselfIsFound(long began, long ended) {
    confirmed(event("a", "first"), 1, 2, 4, ACK);
    confirmed(event("a", "second"), 1, began, ended, ACK);

    assertThat(broken()).containsExactly(ONE_LEASE_PER_KEY);
  }

  @Test
  void aKeyThatGoesOnBeforeItsDeadLetterIsFound() {
    Stored poison = event("a", "poison");
    confirmed(poison, 1, 0, 1, NACK);
    confirmed(event("a", "next"), 1, 2, 3, ACK);
    confirmed(poison, 2, 6, 7, NACK);
    deadLetters.add(new DeadLetter(poison, 2));

    assertThat(broken()).containsExactly(ONE_LEASE_PER_KEY);
  }

  @Test
  void aForgottenLeaseIsFound() {
    Stored event = event("a", "twice");
    unconfirmed(event, 1, 0, 1, ACK);
    confirmed(event, 1, 2, 3, ACK);

    assertThat(broken()).containsExactly(ONE_LEASE_PER_KEY);
  }

  @ParameterizedTest
  @CsvSource({"1, 2", "3, 14"})
  void aDeliveryAfterAConfirmedAckIsFound(long acked, long again) {
    Stored event = event("a", "twice");
    confirmed(event, 1, 0, acked, ACK);
    confirmed(event, 2, again, again + 1, ACK);

    assertThat(broken()).containsExactly(ACK_IS_KEPT);
  }

  @Test
  void aRetryBeforeItsBackoffIsFound() {
    Stored event = event("a", "hasty");
    confirmed(event, 1, 0, 1, NACK);
    confirmed(event, 2, 5, 6, ACK);

    assertThat(broken()).containsExactly(RETRY_IS_FAIR);
  }

  @ParameterizedTest
  @CsvSource({"5, false", "6, true"})
  void theFirstFourLostLeasesDoNotParkAnEvent(int deliveries, boolean sound) {
    Stored event = event("a", "unlucky");
    confirmed(event, deliveries, 0, 1, NACK);
    deadLetters.add(new DeadLetter(event, deliveries));

    assertThat(broken()).isEqualTo(sound ? List.of() : List.of(RETRY_IS_FAIR));
  }

  @Test
  void aMissingOrChangedDeadLetterIsFound() {
    Stored poison = event("a", "poison");
    confirmed(poison, 1, 0, 1, NACK);
    confirmed(poison, 2, 6, 7, NACK);
    assertThat(broken()).containsExactly(DEAD_LETTER_IS_KEPT);

    deadLetters.add(new DeadLetter(poison, 2));
    deadLetters.add(new DeadLetter(new Stored(0, 0, "a", "changed"), 2));
    assertThat(broken()).containsExactly(DEAD_LETTER_IS_KEPT);
  }

  @ParameterizedTest
  @CsvSource({
    "WAITING, false, PUBLISHED, 1, true",
    "WAITING, true, PUBLISHED, 1, true",
    "WAITING, true, CANCELLED, 0, true",
    "WAITING, true, NO_RESPONSE, 0, true",
    "WAITING, true, NO_RESPONSE, 1, true",
    "NO_RESPONSE, true, UNKNOWN, 0, true",
    "NO_RESPONSE, false, NO_RESPONSE, 0, true",
    "WAITING, false, WAITING, 0, false",
    "WAITING, false, WAITING, 2, false",
    "WAITING, false, CANCELLED, 0, false",
    "WAITING, true, CANCELLED, 1, false",
    "WAITING, true, PUBLISHED, 0, false",
    "WAITING, true, UNKNOWN, 0, false",
    "NO_RESPONSE, true, UNKNOWN, 1, false"
  })
  void aScheduledEventIsPublishedOnceOrCancelled(
      State scheduled, boolean cancels, State then, int copies, boolean sound) {
    call(false, 0, scheduled);
    call(cancels, 11, then);
    for (int copy = 0; copy < copies; copy++) {
      confirmed(event("a", "later"), 1, 12 + copy, 12 + copy, ACK);
    }

    assertThat(broken()).isEqualTo(sound ? List.of() : List.of(SCHEDULED_ONCE));
  }

  @ParameterizedTest
  @CsvSource({"9, 11", "11, 9"})
  void aScheduledEventThatComesEarlyIsFound(long delivered, long saidPublished) {
    call(false, 0, State.WAITING);
    call(false, saidPublished, State.PUBLISHED);
    confirmed(event("a", "later"), 1, delivered, 12, ACK);

    assertThat(broken()).containsExactly(SCHEDULED_ONCE);
  }
}
