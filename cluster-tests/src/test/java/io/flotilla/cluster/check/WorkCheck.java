package io.flotilla.cluster.check;

import static java.util.stream.Collectors.groupingBy;

import io.flotilla.cluster.check.Violation.Invariant;
import io.flotilla.cluster.check.WorkHistory.Answer;
import io.flotilla.cluster.check.WorkHistory.Call;
import io.flotilla.cluster.check.WorkHistory.DeadLetter;
import io.flotilla.cluster.check.WorkHistory.Run;
import io.flotilla.cluster.check.WorkHistory.State;
import io.flotilla.cluster.check.WorkHistory.Stored;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Checks the guarantees of work groups and scheduled events.
 *
 * <p>A worker whose lease has ended may run at any time, and may never learn of that. Its ack still
 * counts. So only two kinds of runs must have ended before their key goes on: one whose nack was
 * confirmed, and the first to ack an event that is no dead letter.
 */
public final class WorkCheck {

  /** Due times follow the time that the nodes agree on, which they learn with some delay. */
  private static final long CLOCK_ERROR_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** Only later expiries count as failures. */
  private static final int LOSSES_WITHOUT_BLAME = 4;

  /**
   * A worker begins an event within this time of its lease, unless it has had slow calls before.
   */
  private static final long DELIVERY_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

  private final WorkHistory history;
  private final Map<Stored, List<Run>> runs;
  private final Map<Stored, List<DeadLetter>> deadLetters;
  private final Findings findings = new Findings();

  private WorkCheck(WorkHistory history) {
    this.history = history;
    this.runs =
        history.runs().stream()
            .sorted(Comparator.comparingInt(Run::attempt))
            .collect(groupingBy(Run::event));
    this.deadLetters = history.deadLetters().stream().collect(groupingBy(DeadLetter::original));
  }

  /** Returns the violations; none if the history is sound. */
  public static List<Violation> check(WorkHistory history) {
    WorkCheck check = new WorkCheck(history);
    check.checkContent();
    check.checkKeys();
    history.events().forEach(check::checkSettled);
    Map<String, List<Stored>> copies = history.events().stream().collect(groupingBy(Stored::value));
    history.calls().stream()
        .collect(groupingBy(Call::id))
        .forEach((id, calls) -> check.checkScheduled(calls, copies.getOrDefault(id, List.of())));
    return check.findings.all();
  }

  private List<Run> runsOf(Stored event) {
    return runs.getOrDefault(event, List.of());
  }

  private void report(Invariant invariant, Stored event, String what) {
    findings.report(invariant, event + " " + what + "; its runs: " + runsOf(event));
  }

  private void checkContent() {
    Set<Stored> stored = Set.copyOf(history.events());
    runs.keySet().stream()
        .filter(event -> !stored.contains(event))
        .forEach(event -> report(Invariant.NO_PHANTOM, event, "is not in the topic"));
    deadLetters.keySet().stream()
        .filter(event -> !stored.contains(event))
        .forEach(event -> report(Invariant.DEAD_LETTER_IS_KEPT, event, "is no true copy"));
  }

  /** Goes through the runs of each key in the order in which their leases must have been given. */
  private void checkKeys() {
    Map<String, Run> lastProved = new HashMap<>();
    for (Stored event : history.events()) {
      String key = event.partition() + "/" + event.key();
      List<Run> all = runsOf(event);
      for (int i = 0; i < all.size(); i++) {
        Run run = all.get(i);
        if (i > 0 && all.get(i - 1).attempt() == run.attempt()) {
          report(Invariant.ONE_LEASE_PER_KEY, event, "had attempt " + run.attempt() + " twice");
        }
        checkFollows(lastProved.get(key), run);
        if (run.isConfirmed(Answer.NACK)) {
          lastProved.put(key, run);
        }
      }
      Comparator<Run> byEnd = Comparator.comparingLong(Run::endedNanos);
      all.stream()
          .filter(run -> run.answer() == Answer.ACK && !deadLetters.containsKey(event))
          .min(byEnd)
          .ifPresent(first -> lastProved.merge(key, first, BinaryOperator.maxBy(byEnd)));
    }
  }

  private void checkFollows(@Nullable Run proved, Run run) {
    if (proved == null) {
      return;
    }
    long waited = run.beganNanos() - proved.endedNanos();
    if (waited < 0) {
      report(Invariant.ONE_LEASE_PER_KEY, run.event(), "began before the end of " + proved);
    } else if (proved.event().equals(run.event())
        && waited < history.backoff().toNanos() - CLOCK_ERROR_NANOS) {
      report(Invariant.RETRY_IS_FAIR, run.event(), "was retried after " + waited + " ns");
    }
  }

  private void checkSettled(Stored event) {
    List<Run> all = runsOf(event);
    List<DeadLetter> copies = deadLetters.getOrDefault(event, List.of());

    if (!copies.isEmpty()) {
      copies.forEach(copy -> checkParked(copy, all));
    } else if (all.isEmpty()) {
      report(Invariant.WORK_IS_DONE, event, "was never delivered");
    } else if (all.stream().noneMatch(run -> run.answer() == Answer.ACK && !run.expired())) {
      Run last = all.get(all.size() - 1);

      if (last.answer() == Answer.NACK && last.attempt() >= history.maxAttempts()) {
        report(Invariant.DEAD_LETTER_IS_KEPT, event, "has failed, and has no dead letter");
      } else {
        report(Invariant.WORK_IS_DONE, event, "was settled without an ack ");
      }
    }
    for (Run acked : all) {
      if (acked.isConfirmed(Answer.ACK)
          && all.stream().anyMatch(run -> isLeasedAfter(acked, run))) {
        report(Invariant.ACK_IS_KEPT, event, "was leased after a confirmed ack");
      }
    }
  }

  /** Before a late ack, the event may have been leased again. */
  private static boolean isLeasedAfter(Run acked, Run other) {
    long confirmedNanos = Objects.requireNonNull(acked.confirmedNanos());
    return confirmedNanos < acked.leasedUntilNanos()
        ? other.attempt() > acked.attempt()
        : confirmedNanos < other.beganNanos() - DELIVERY_NANOS_MAX;
  }

  private void checkParked(DeadLetter copy, List<Run> all) {
    // The Java worker turns an ack into a nack if its timeout has just passed.
    long nacks = all.stream().filter(run -> run.answer() != Answer.NONE).count();
    long blamed = Math.max(0, copy.deliveries() - nacks - LOSSES_WITHOUT_BLAME);
    if (nacks + blamed < history.maxAttempts()) {
      report(
          Invariant.RETRY_IS_FAIR,
          copy.original(),
          "was parked after " + copy.deliveries() + " deliveries");
    }
  }

  private void checkScheduled(List<Call> calls, List<Stored> copies) {
    boolean waited = false;
    boolean mayBeCancelled = false;
    boolean sound = copies.size() <= 1;
    for (Call call : calls) {
      sound &=
          switch (call.state()) {
            case PUBLISHED ->
                copies.stream()
                    .anyMatch(
                        e -> e.partition() == call.partition() && e.offset() == call.offset());
            case CANCELLED -> copies.isEmpty() && (call.cancels() || mayBeCancelled);
            case UNKNOWN -> copies.isEmpty() && !waited;
            case WAITING, NO_RESPONSE -> true;
          };
      waited |= call.state() == State.WAITING;
      mayBeCancelled |= call.cancels();
    }
    if (!sound || (waited && !mayBeCancelled && copies.isEmpty())) {
      findings.report(Invariant.SCHEDULED_ONCE, "in the topic as " + copies + " after " + calls);
    }
    long due = calls.get(0).dueNanos() - CLOCK_ERROR_NANOS;
    List<Run> seen = copies.stream().flatMap(copy -> runsOf(copy).stream()).toList();
    if (seen.stream().anyMatch(run -> run.beganNanos() < due)
        || calls.stream().anyMatch(c -> c.state() == State.PUBLISHED && c.completedNanos() < due)) {
      findings.report(Invariant.SCHEDULED_ONCE, "published early: " + calls + ", " + seen);
    }
  }
}
