package io.flotilla.client.internal.work;

import io.flotilla.client.NackException;
import io.flotilla.client.WorkOptions;
import io.flotilla.proto.v1.Nack;
import io.flotilla.proto.v1.SettleRequest;
import java.time.Duration;

/**
 * How a worker ends a lease. Immutable.
 *
 * @param nack the details of a nack, without its receipt
 */
record Answer(Kind kind, Nack nack) {

  enum Kind {
    ACK,
    NACK,
    RELEASE
  }

  static final Answer ACK = new Answer(Kind.ACK, Nack.getDefaultInstance());
  static final Answer RELEASE = new Answer(Kind.RELEASE, Nack.getDefaultInstance());

  /** The cluster keeps less than this of each end of a reason. */
  private static final int REASON_END_CHARS = 2_100;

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
    int end = reason.length() - REASON_END_CHARS;
    return Nack.newBuilder()
        .setReason(
            end > REASON_END_CHARS
                ? reason.substring(0, REASON_END_CHARS) + reason.substring(end)
                : reason);
  }

  void addTo(SettleRequest.Builder request, String receipt) {
    switch (kind) {
      case ACK -> request.addAck(receipt);
      case NACK -> request.addNack(nack.toBuilder().setReceipt(receipt));
      case RELEASE -> request.addRelease(receipt);
    }
  }
}
