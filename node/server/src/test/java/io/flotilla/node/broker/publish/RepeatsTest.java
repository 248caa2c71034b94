package io.flotilla.node.broker.publish;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.model.FlotillaException;
import java.util.List;
import org.junit.jupiter.api.Test;

class RepeatsTest {

  @Test
  void aRequestIsRefusedOnlyIfEachPartitionHasAnswered() {
    var refusal = FlotillaException.invalid("the request");
    var silent = FlotillaException.notLeader("no answer", null);
    var absent = failedFuture(FlotillaException.invalid("not stored"));

    assertThat(Repeats.unansweredOr(refusal, List.of(absent, completedFuture("stored"))))
        .isSameAs(refusal);
    assertThat(Repeats.unansweredOr(refusal, List.of(absent, failedFuture(silent))))
        .isSameAs(silent);
  }
}
