package io.flotilla.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.Any;
import com.google.rpc.ErrorInfo;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.FlotillaClientException.Kind;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.ListTopicsRequest;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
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

  @Test
  void aReadThatTimesOutReportsTheLastAnswer() {
    FlotillaClientException failure = timeOutAfterAnAnswer(UnaryCalls.Repeat.READ);

    assertThat(failure.reason()).isEqualTo(ErrorReason.ERROR_REASON_STARTING);
    assertThat(failure).hasMessageContaining("the node catches up");
  }

  @Test
  void aChangeThatTimesOutHasAnUnknownOutcomeDespiteAnEarlierAnswer() {
    assertThat(timeOutAfterAnAnswer(UnaryCalls.Repeat.ONCE).kind()).isEqualTo(Kind.OUTCOME_UNKNOWN);
  }

  private static FlotillaClientException timeOutAfterAnAnswer(UnaryCalls.Repeat repeat) {
    ErrorInfo reason =
        ErrorInfo.newBuilder().setDomain(CallErrors.DOMAIN).setReason("STARTING").build();
    var answer =
        com.google.rpc.Status.newBuilder()
            .setCode(Status.Code.UNAVAILABLE.value())
            .setMessage("the node catches up")
            .addDetails(Any.pack(reason));
    Credentials none = new Credentials(null, null, null, null);
    AtomicInteger attempts = new AtomicInteger();
    try (ClusterConnection cluster =
        ClusterConnection.open(Address.parseAll("127.0.0.1:1"), "", none, LONG, false)) {
      return catchThrowableOfType(
          FlotillaClientException.class,
          () ->
              cluster
                  .calls()
                  .call(
                      AdminServiceGrpc::newBlockingStub,
                      stub -> {
                        throw attempts.incrementAndGet() == 1
                            ? StatusProto.toStatusRuntimeException(answer.build())
                            : Status.DEADLINE_EXCEEDED.asRuntimeException();
                      },
                      repeat,
                      Duration.ofSeconds(9)));
    }
  }
}
