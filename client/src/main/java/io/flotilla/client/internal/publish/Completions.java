package io.flotilla.client.internal.publish;

import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.FlotillaClientException.Details;
import io.flotilla.client.FlotillaClientException.Kind;
import io.flotilla.client.Position;
import io.flotilla.client.internal.connection.CallError;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Completes the futures of one partition's events. Results are collected under the lock of the
 * {@link PartitionQueue}; the futures are completed outside it, because users' callbacks run then.
 */
final class Completions {

  private final String topic;
  private final int partition;
  private final ProducerContext context;
  private List<Runnable> waiting = new ArrayList<>();

  Completions(String topic, int partition, ProducerContext context) {
    this.topic = topic;
    this.partition = partition;
    this.context = context;
  }

  void written(Batch batch, long firstOffset, boolean duplicate) {
    if (duplicate) {
      context.counters().duplicates.increment();
    }
    context.counters().acknowledged.add(batch.eventCount());
    finish(
        batch,
        () -> {
          for (int i = 0; i < batch.futures.size(); i++) {
            long offset = firstOffset < 0 ? Position.OFFSET_UNKNOWN : firstOffset + i;
            batch.futures.get(i).complete(new Position(topic, partition, offset, duplicate));
          }
        });
  }

  void failed(Batch batch, FlotillaClientException why) {
    context.counters().failed.add(batch.eventCount());
    finish(batch, () -> batch.futures.forEach(future -> future.completeExceptionally(why)));
  }

  private void finish(Batch batch, Runnable futures) {
    add(
        () -> {
          context.budget().release(batch.reservedBytes);
          futures.run();
          batch.done.complete(null);
        });
  }

  void add(Runnable action) {
    waiting.add(action);
  }

  /** Returns the collected completions. The caller runs them without the lock. */
  List<Runnable> take() {
    if (waiting.isEmpty()) {
      return List.of();
    }
    List<Runnable> taken = waiting;
    waiting = new ArrayList<>();
    return taken;
  }

  /** The exception for a timeout. {@code last} is the last error received, if any. */
  FlotillaClientException timedOut(boolean maybeWritten, @Nullable CallError last) {
    Kind kind =
        maybeWritten
            ? Kind.UNKNOWN
            : last != null && last.unreachable() ? Kind.UNREACHABLE : Kind.RETRY;
    String text = topic + "-" + partition + ": not acknowledged " + context.timeoutText();
    return context.recordFailure(
        last == null
            ? new FlotillaClientException(kind, text, Details.of("DEADLINE_EXCEEDED"), null)
            : last.toException(kind, text + "; the last answer: " + last.message(), List.of()));
  }
}
