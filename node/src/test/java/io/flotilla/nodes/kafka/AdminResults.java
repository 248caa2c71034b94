package io.flotilla.nodes.kafka;

import io.flotilla.node.model.FlotillaException;
import java.util.Objects;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Reads the results of Kafka's admin client. */
final class AdminResults {
  private AdminResults() {}

  /** Waits for a result. Returns "NONE", or the name of its error and its message. */
  static String outcome(@Nullable KafkaFuture<?> result) {
    return Objects.requireNonNull(result)
        .toCompletionStage()
        .handle((done, thrown) -> thrown == null ? "NONE" : text(FlotillaException.unwrap(thrown)))
        .toCompletableFuture()
        .join();
  }

  private static String text(Throwable why) {
    return Errors.forException(why).name() + ": " + why.getMessage();
  }
}
