package io.flotilla.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.ListTopicsRequest;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests the error that a call reports when it times out. */
class UnaryCallsTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  @Test
  void anAttemptThatBeginsTooLateDoesNotHideWhyTheOneBeforeFailed() {
    Credentials none = new Credentials(null, null, null, null);
    AtomicInteger attempts = new AtomicInteger();
    try (ClusterConnection nobody =
        ClusterConnection.open(Address.parseAll("127.0.0.1:1"), "", none, LONG, false)) {
      assertThatThrownBy(
              () ->
                  nobody
                      .calls()
                      .call(
                          AdminServiceGrpc::newBlockingStub,
                          stub ->
                              (attempts.incrementAndGet() == 1
                                      ? stub
                                      : stub.withDeadlineAfter(-1, TimeUnit.SECONDS))
                                  .listTopics(ListTopicsRequest.getDefaultInstance()),
                          UnaryCalls.Repeat.READ,
                          LONG))
          .hasMessageContainingAll("no server could be reached", "refused");
    }
  }
}
