package io.flotilla.node.partition;

import io.flotilla.batch.BatchLimits;
import io.flotilla.node.core.log.TimeHit;
import io.flotilla.node.model.HeapCharge;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Finds offsets by time in a partition, for one call. A search in local events ends on the calling
 * thread. One in evicted events holds no thread while it waits for the bucket.
 */
public final class TimeLookups {
  /** A search that waits checks this often whether its call has ended. */
  private static final long CHECK_MS = 500;

  private final Partition partition;
  private final EvictedReader reader;
  private final BatchLimits limits;
  private final Executor executor;
  private final LongSupplier leftMs;

  TimeLookups(
      Partition partition,
      EvictedReader reader,
      BatchLimits limits,
      Executor executor,
      LongSupplier leftMs) {
    this.partition = partition;
    this.reader = reader;
    this.limits = limits;
    this.executor = executor;
    this.leftMs = leftMs;
  }

  /** The earliest event whose timestamp is not before the given one. */
  public CompletableFuture<Optional<TimeHit>> firstAtOrAfter(long timestampMs, HeapCharge heap) {
    var search = reader.log.searchFirst(timestampMs, partition.highWatermark(), limits, heap);
    return run(() -> Optional.ofNullable(search.get()));
  }

  /** The end of the log as it was at a time, given its current end. */
  public CompletableFuture<Long> endAt(long timeMs, long end) {
    return run(reader.log.searchEnd(timeMs, end));
  }

  private <T> CompletableFuture<T> run(Supplier<T> search) {
    CompletableFuture<T> result = new CompletableFuture<>();
    attempt(search, result);
    return result;
  }

  private <T> void attempt(Supplier<T> search, CompletableFuture<T> result) {
    try {
      T found = search.get();
      reader.reached(Long.MAX_VALUE);
      partition.requireOpen();
      result.complete(found);
    } catch (NotLoaded loading) {
      long ms = Math.min(CHECK_MS, leftMs.getAsLong());
      if (ms <= 0) {
        result.completeExceptionally(loading.late());
        return;
      }
      var unused =
          loading
              .awaitAtMost(ms)
              .thenRunAsync(() -> attempt(search, result), executor)
              .exceptionally(
                  thrown -> {
                    result.completeExceptionally(thrown);
                    return null;
                  });
    } catch (RuntimeException e) {
      result.completeExceptionally(e);
    }
  }
}
