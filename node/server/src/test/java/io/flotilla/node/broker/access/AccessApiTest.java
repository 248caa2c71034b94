package io.flotilla.node.broker.access;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.broker.request.RequestContext;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** The metadata loses its leader just after a change of users was committed. */
class AccessApiTest {

  private final AtomicInteger asked = new AtomicInteger();

  private CompletableFuture<String> responseFor(int failures, Duration deadline) {
    return AccessApi.whenSeen(
        "token",
        () ->
            asked.incrementAndGet() > failures
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(new IllegalStateException("no leader")),
        RequestContext.ofNode(deadline, Runnable::run));
  }

  @Test
  void theAnswerWaitsForTheNextLeader() {
    assertThat(responseFor(2, SOON)).succeedsWithin(SOON).isEqualTo("token");
    assertThat(asked).hasValue(3);
  }

  @Test
  void theChangeIsAnsweredAsDoneEvenIfNoLeaderComes() {
    assertThat(responseFor(Integer.MAX_VALUE, Duration.ofMillis(100)))
        .succeedsWithin(SOON)
        .isEqualTo("token");
  }
}
