package io.flotilla.node.broker.publish;

import com.google.common.hash.Funnels;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.EventList;
import io.flotilla.proto.v1.PublishBatch;
import io.flotilla.retry.ErrorCatalogue;
import io.flotilla.retry.ErrorClass;
import io.grpc.Status;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps a retry apart from new events. A topic's rules may tighten between two attempts. So before
 * a node refuses events, it asks the leader whether they are stored. A producer that was turned
 * away for another reason may use the sequences of stored events again. So a partition also
 * compares a fingerprint before it takes a batch for a duplicate. Stateless.
 */
public final class Repeats {

  private Repeats() {}

  /** Whether the request itself was the cause of an error, as when a rule refuses its events. */
  public static boolean isRefusal(Throwable fault) {
    return ErrorCatalogue.spec(StatusMapper.rejection(fault).reason()).getCode()
        == Status.Code.INVALID_ARGUMENT.value();
  }

  /**
   * Takes a leader's answer to a request without its events, which it never stores but recognizes
   * as a retry. If it rejects that for good, the result is the first refusal.
   */
  public static <T> CompletableFuture<T> storedOr(Throwable refusal, CompletableFuture<T> answer) {
    return answer.exceptionallyCompose(fault -> {
      FlotillaException why = StatusMapper.rejection(fault);
      return CompletableFuture.failedFuture(ErrorClass.isTransient(why.reason()) ? why : refusal);
    });
  }

  /** Likewise for the parts of a request, which are done. One without an answer may be stored. */
  static FlotillaException unansweredOr(
      FlotillaException refusal, List<? extends CompletableFuture<?>> parts) {
    return parts.stream()
        .filter(CompletableFuture::isCompletedExceptionally)
        .map(part -> StatusMapper.rejection(part.exceptionNow()))
        .filter(why -> ErrorClass.isTransient(why.reason()))
        .findFirst()
        .orElse(refusal);
  }

  /** Of a batch as its producer sent it. */
  static int fingerprint(PublishBatch batch) {
    if (batch.getFingerprint() != 0) {
      return batch.getFingerprint();
    }
    return batch.hasEncoded()
        ? batch.getEncoded().getCrc32C()
        : fingerprint(batch.getEvents().getEventsList());
  }

  /** Of events as they were sent, since a node adds other timestamps to each attempt. Never 0. */
  static int fingerprint(List<Event> sent) {
    Hasher hasher = Hashing.crc32c().newHasher();
    try {
      EventList.newBuilder().addAllEvents(sent).build().writeTo(Funnels.asOutputStream(hasher));
    } catch (IOException e) {
      throw new IllegalStateException("hashing does no I/O", e);
    }
    return hasher.hash().asInt() | 1;
  }
}
