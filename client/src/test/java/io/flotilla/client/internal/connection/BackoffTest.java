package io.flotilla.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import org.junit.jupiter.api.Test;

class BackoffTest {

  private static CallError error(Status.Code code) {
    return CallErrors.read(code.toStatus(), null);
  }

  @Test
  void anOverloadedServerIsRetriedWithGrowingPauses() {
    CallError overloaded = error(Status.Code.RESOURCE_EXHAUSTED);

    assertThat(Backoff.pauseMs(1, overloaded)).isBetween(1L, Backoff.FIRST_MS);
    assertThat(Backoff.pauseMs(20, overloaded)).isBetween(Backoff.LAST_MS / 2, Backoff.LAST_MS);
  }

  @Test
  void retriesDuringAnElectionAreSteadyAndThenSlowDown() {
    CallError leaderless = error(Status.Code.UNAVAILABLE);

    for (int failures = 1; failures <= Backoff.ELECTION_ATTEMPTS; failures++) {
      assertThat(Backoff.pauseMs(failures, leaderless)).isBetween(1L, Backoff.ELECTION_MS);
    }
    assertThat(Backoff.pauseMs(100, leaderless)).isGreaterThan(Backoff.LAST_MS / 2);
  }
}
