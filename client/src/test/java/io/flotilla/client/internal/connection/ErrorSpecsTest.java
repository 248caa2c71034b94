package io.flotilla.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Retry;
import io.grpc.Status;
import org.junit.jupiter.api.Test;

class ErrorSpecsTest {

  @Test
  void everyReasonOfTheCatalogueSaysWhatToDo() {
    for (ErrorReason reason : ErrorReason.values()) {
      if (reason != ErrorReason.UNRECOGNIZED && reason.getNumber() != 0) {
        assertThat(ErrorSpecs.retryOf(reason, Status.Code.OK))
            .isNotEqualTo(Retry.RETRY_UNSPECIFIED);
        String shortName = reason.name().replace("ERROR_REASON_", "");
        assertThat(ErrorSpecs.byShortName(shortName)).isEqualTo(reason);
      }
    }
    assertThat(ErrorSpecs.retryOf(ErrorReason.ERROR_REASON_NOT_LEADER, Status.Code.UNAVAILABLE))
        .isEqualTo(Retry.RETRY_ELSEWHERE);
  }
}
