package io.flotilla.node.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.internal.v1.RetryPolicy;
import io.flotilla.proto.state.v1.Attempts;
import io.flotilla.proto.state.v1.Lease;
import org.junit.jupiter.api.Test;

/** What a lease takes from its worker's policy. */
class RetryRulesTest {
  @Test
  void aShortLeaseTimeDoesNotLimitTheCopyOfADeadLetter() {
    assertThat(leaseMs(Lease.newBuilder())).isEqualTo(100);
    assertThat(leaseMs(Lease.newBuilder().setDeadLetter(true))).isEqualTo(30_000);
  }

  private static int leaseMs(Lease.Builder kind) {
    RetryPolicy policy = RetryPolicy.newBuilder().setLeaseMs(100).build();
    return RetryRules.withPolicy(kind, policy, Attempts.getDefaultInstance()).getDurationMs();
  }
}
