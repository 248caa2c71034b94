package io.flotilla.node.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.task.Slots;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** One user floods a coordinator. Another user is served. The test fakes the log and the clock. */
class CoordinatorQueueTest {
  private static final long MALLORY = 7;
  private static final long VICTOR = 9;

  private final ManualThread thread = new ManualThread();
  private long cpuNanos;
  private final CoordinatorQueue queue =
      new CoordinatorQueue(thread, () -> cpuNanos, thread, new Slots(1 << 20));

  /** The groups of the requests that are in the log, in their order. */
  private final List<String> log = new ArrayList<>();

  private CompletableFuture<Void> applied = new CompletableFuture<>();

  private CompletableFuture<Void> submit(long owner, String group) {
    return queue.submit(
        owner,
        group,
        0,
        () -> {
          log.add(group);
          return applied;
        });
  }

  private void applyLog() {
    CompletableFuture<Void> done = applied;
    applied = new CompletableFuture<>();
    log.clear();
    done.complete(null);
  }

  private void pass(Duration duration) {
    thread.pass(duration.toMillis());
  }

  @Test
  void aUserGetsHalfOfTheQueueAndAnotherWaitsForOneRoundOfIt() {
    for (int i = 0; i < CoordinatorQueue.WAITING_MAX / 2; i++) {
      assertThat(submit(MALLORY, "m" + i)).isNotDone();
    }
    assertThat(submit(MALLORY, "more")).isCompletedExceptionally();
    applyLog();

    CompletableFuture<Void> other = submit(VICTOR, "v");
    assertThat(log).containsExactly("m1", "m2", "m3", "m4", "v");
    applyLog();
    assertThat(other).isCompleted();
    assertThat(submit(MALLORY, "more")).isNotDone();
  }

  @Test
  void aUserGetsHalfOfTheBytesThatMayWait() {
    int bytes = 400 << 10;
    assertThat(queue.submit(MALLORY, "m", bytes, () -> applied)).isNotDone();
    assertThat(queue.submit(MALLORY, "m", bytes, () -> applied)).isCompletedExceptionally();
    assertThat(queue.submit(VICTOR, "v", bytes, () -> applied)).isNotDone();

    applyLog();

    assertThat(queue.submit(MALLORY, "m", bytes, () -> applied)).isNotDone();
  }

  @Test
  void aThousandJoinsOfOneGroupTakeFewRounds() {
    List<CompletableFuture<Void>> joins = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      joins.add(submit(VICTOR, "v"));
    }
    for (int round = 0; round < 5; round++) {
      applyLog();
    }
    assertThat(joins).allMatch(CompletableFuture::isDone);
  }

  @Test
  void aUserBeyondTwoSecondsOfCpuTimeGetsATenthOfTheThread() {
    assertThat(submit(MALLORY, "costly")).isNotDone();
    queue.measure(() -> cpuNanos += Duration.ofSeconds(3).toNanos(), MALLORY);
    applyLog();

    assertThat(submit(MALLORY, "next")).isNotDone();
    assertThat(submit(VICTOR, "v")).isNotDone();
    pass(Duration.ofSeconds(9));
    assertThat(log).containsExactly("v");
    pass(Duration.ofSeconds(1));
    assertThat(log).containsExactly("v", "next");
  }

  @Test
  void requestsWithoutALoginMayTakeTheWholeQueueAndDoNotWait() {
    for (int i = 0; i < CoordinatorQueue.WAITING_MAX; i++) {
      assertThat(submit(0, "g" + i)).isNotDone();
    }
    assertThat(log).hasSize(CoordinatorQueue.WAITING_MAX);
    assertThat(submit(0, "more")).isCompletedExceptionally();
  }
}
