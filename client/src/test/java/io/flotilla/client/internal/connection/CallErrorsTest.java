package io.flotilla.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import org.junit.jupiter.api.Test;

/** Tests whether a call that timed out may have arrived. The error messages come from grpc-java. */
class CallErrorsTest {
  private static CallError timedOut(String how) {
    return CallErrors.read(
        Status.DEADLINE_EXCEEDED.withDescription("CallOptions deadline exceeded. " + how), null);
  }

  @Test
  void aCallThatStillWaitedForItsConnectionWasNotSent() {
    assertThat(timedOut("[connecting_and_lb_delay=9s, was_still_waiting]").unreachable()).isTrue();
  }

  @Test
  void aCallThatHadWaitedForItsConnectionMayHaveHappened() {
    assertThat(
            timedOut("[connecting_and_lb_delay=156ns, remote_addr=localhost/127.0.0.1:9095]")
                .unreachable())
        .isFalse();
  }
}
