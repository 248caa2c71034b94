package io.flotilla.cluster.workload;

import com.google.common.collect.ImmutableSet;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.workload.Jobs.Attempt;
import io.flotilla.proto.v1.Job;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.SettleRequest;
import io.flotilla.proto.v1.SettleResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A worker on the generated stub that calls any node, and repeats no call. It answers some jobs
 * after their leases have expired, and others never, as if it were killed. Unlike the Java worker,
 * it learns whether its nacks have succeeded.
 */
final class DoomedWorker extends Client {
  private static final String NAME = "doomed worker";
  private static final int LEASE_MS = 2_000;
  private static final Duration CALL_MAX = Duration.ofSeconds(5);

  /** One in so many responses is answered late, and one never. */
  private static final int UNLUCKY = 30;

  private static final ImmutableSet<Status.Code> RETRIED =
      ImmutableSet.of(
          Status.Code.UNAVAILABLE,
          Status.Code.DEADLINE_EXCEEDED,
          Status.Code.CANCELLED,
          Status.Code.UNKNOWN);

  private final Jobs jobs;

  DoomedWorker(TestCluster cluster, Jobs jobs, long seed) {
    super(cluster, NAME, seed, 50);
    this.jobs = jobs;
  }

  @Override
  void step() {
    try {
      Map<String, Attempt> attempts = new HashMap<>();
      long leasedUntilNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(LEASE_MS - 10);
      for (Job job :
          anyWire().work().withDeadlineAfter(CALL_MAX).receive(request().build()).getJobsList()) {
        attempts.put(
            job.getReceipt(),
            jobs.begin(
                NAME,
                JobLoad.stored(job.getReceived()),
                job.getDeliveryAttempt(),
                leasedUntilNanos));
      }
      int fate = random.nextInt(UNLUCKY);
      if (!attempts.isEmpty() && fate > 0) {
        pause(fate == 1 ? LEASE_MS + random.nextInt(200) : 0);
        answer(attempts);
      }
    } catch (StatusRuntimeException e) {
      if (!RETRIED.contains(e.getStatus().getCode())) {
        throw e;
      }
    }
  }

  private ReceiveRequest.Builder request() {
    return ReceiveRequest.newBuilder()
        .setGroup(jobs.group)
        .addTopics(jobs.topic)
        .setWorker(NAME)
        .setLeaseMs(LEASE_MS)
        .setWaitMs(500)
        .setMaxJobs(3)
        .setMaxAttempts(Jobs.MAX_ATTEMPTS)
        .setMinBackoffMs((int) Jobs.BACKOFF.toMillis())
        .setMaxBackoffMs((int) Jobs.BACKOFF.toMillis())
        .setDeadLetterTopic(jobs.deadLetterTopic);
  }

  private void answer(Map<String, Attempt> attempts) {
    SettleRequest.Builder answers = SettleRequest.newBuilder().setGroup(jobs.group);
    attempts.forEach(
        (receipt, attempt) -> {
          if (attempt.end()) {
            answers.addAck(receipt);
          } else {
            answers.addNackBuilder().setReceipt(receipt);
          }
        });
    SettleResponse result = anyWire().work().withDeadlineAfter(CALL_MAX).settle(answers.build());
    attempts.forEach(
        (receipt, attempt) -> {
          if (result.containsRefused(receipt)) {
            attempt.expire();
          } else {
            attempt.confirm();
          }
        });
  }
}
