package io.flotilla.client.internal.work;

import io.flotilla.client.NackException;
import io.flotilla.client.WorkOptions;
import io.flotilla.proto.v1.AckIdList;
import io.flotilla.proto.v1.Nack;
import io.flotilla.proto.v1.WorkRequest;
import java.time.Duration;
import java.util.List;

/**
 * How a worker ends a lease. Equal answers share a request. Immutable.
 *
 * @param nack the details of a nack, without ack ids
 */
record Answer(Kind kind, Nack nack) {

  enum Kind {
    ACK,
    NACK,
    RELEASE
  }

  static final Answer ACK = new Answer(Kind.ACK, Nack.getDefaultInstance());
  static final Answer RELEASE = new Answer(Kind.RELEASE, Nack.getDefaultInstance());

  /** The cluster keeps no more of a reason. */
  private static final int REASON_CHARS_MAX = 200;

  /** The answer for a handler that has thrown this. */
  static Answer after(Throwable thrown) {
    String message = thrown.getMessage();
    if (!(thrown instanceof NackException chosen)) {
      String type = thrown.getClass().getSimpleName();
      return new Answer(Kind.NACK, nack(message == null ? type : type + ": " + message).build());
    }
    if (chosen.action() == NackException.Action.RELEASE) {
      return RELEASE;
    }
    Nack.Builder nack =
        nack(String.valueOf(message)).setNoRetry(chosen.action() == NackException.Action.NO_RETRY);
    chosen.backoff().ifPresent(backoff -> nack.setBackoffMs(limitedMs(backoff)));
    return new Answer(Kind.NACK, nack.build());
  }

  private static int limitedMs(Duration backoff) {
    Duration most = WorkOptions.BACKOFF_MAX;
    return (int) (backoff.compareTo(most) > 0 ? most : backoff).toMillis();
  }

  private static Nack.Builder nack(String reason) {
    return Nack.newBuilder()
        .setReason(reason.substring(0, Math.min(reason.length(), REASON_CHARS_MAX)));
  }

  WorkRequest request(List<String> ackIds) {
    WorkRequest.Builder request = WorkRequest.newBuilder();
    return switch (kind) {
      case ACK -> request.setAck(AckIdList.newBuilder().addAllAckIds(ackIds)).build();
      case NACK -> request.setNack(nack.toBuilder().addAllAckIds(ackIds)).build();
      case RELEASE -> request.setRelease(AckIdList.newBuilder().addAllAckIds(ackIds)).build();
    };
  }
}
