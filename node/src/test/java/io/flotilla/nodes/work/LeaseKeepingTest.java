package io.flotilla.nodes.work;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.proto.v1.FailingSelection;
import io.flotilla.proto.v1.JoinWork;
import io.flotilla.proto.v1.LeasedEvent;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A lease ends neither later nor sooner because of what happens beside it. */
class LeaseKeepingTest extends WorkFixture {
  @Test
  void aLeaseExpiresAlthoughAnOperatorKeepsRetryingOtherEvents() {
    publishKeyed("stuck1", "broken1");
    try (StubWorker worker = worker(join().setLeaseMs(2_000))) {
      LeasedEvent stuck = worker.next("stuck1");
      await()
          .pollInterval(Duration.ofMillis(300))
          .atMost(Duration.ofSeconds(15))
          .until(
              () -> {
                worker.nack(worker.next("broken1"), giveUp());
                retry(FailingSelection.newBuilder().setAllParked(true));
                return worker.hasExpired(stuck);
              });
    }
  }

  @Test
  void aWorkerWhoseResumeBecameANewMembershipCountsItsResumesAnew() {
    publishKeyed("a1");
    JoinWork.Builder join = join().setSessionTimeoutMs(60_000);
    StubWorker before = worker(join.setSessionToken("has timed out").setResumeCount(7));
    LeasedEvent kept = before.next("a1");
    assertThat(before.joined().getResumed()).isFalse();
    before.crash();

    join.setSessionToken(before.joined().getSessionToken()).setResumeCount(1);
    try (StubWorker after = worker(join.addInProgress(kept.getAckId()))) {
      publishKeyed("b1");
      after.next("b1");
      assertThat(after.ack(kept)).isEqualTo(OK);
    }
  }
}
