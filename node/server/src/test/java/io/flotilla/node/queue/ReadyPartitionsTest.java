package io.flotilla.node.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.internal.v1.ReadyJobs;
import io.flotilla.proto.internal.v1.TakeJobsRequest;
import io.flotilla.proto.internal.v1.TakeJobsResponse;
import java.util.Objects;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ReadyPartitionsTest {
  private static final ReadyJobs PLENTY =
      ReadyJobs.newBuilder().setJobs(ReadyPartitions.PLENTY).build();
  private static final TakeJobsResponse JOBS =
      TakeJobsResponse.newBuilder().setLargestBytes(100).build();

  private final ReadyPartitions ready = new ReadyPartitions();
  private long calls;

  private TakeJobsRequest choose(long nowMs) {
    return Objects.requireNonNull(
        ready.choose(TakeJobsRequest.newBuilder().setId(++calls).setCount(1).build(), true, nowMs));
  }

  @Test
  void aSilentLeaderOfManyPartitionsGetsOneCallASecond() {
    LongStream.rangeClosed(1, 50).forEach(id -> ready.report(id, 1, PLENTY));
    ready.report(99, 2, PLENTY);
    assertThat(choose(0).getPartitionId()).isEqualTo(1);

    int unanswered = 0;
    for (long ms = 2_000; ms < 5_000; ms += 10) {
      TakeJobsRequest next = choose(ms);
      if (next.getPartitionId() == 99) {
        ready.ended(next, JOBS, ms);
      } else {
        unanswered++;
      }
    }
    assertThat(unanswered).isEqualTo(3);
  }

  @Test
  void aJobThatWasTooLargeGetsItsRoomWithTheNextCall() {
    ready.report(1, 1, PLENTY);
    ready.ended(choose(0), JOBS.toBuilder().setLargestBytes(8 << 20).build(), 0);

    assertThat(choose(0).getBytes()).isGreaterThanOrEqualTo(8 << 20);
  }

  @Test
  void aPartitionWhoseJobWasTooLargeKeepsItsTurn() {
    ready.report(1, 1, PLENTY);
    ready.report(2, 1, PLENTY);
    ready.ended(choose(0), TakeJobsResponse.newBuilder().setLargestBytes(15 << 20).build(), 0);

    TakeJobsRequest again = choose(0);
    assertThat(again.getPartitionId()).isEqualTo(1);
    assertThat(again.getBytes()).isGreaterThan(15 << 20);
    assertThat(choose(0).getPartitionId()).isEqualTo(2);
  }
}
