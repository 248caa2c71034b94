package io.flotilla.cluster.sabotage;

import io.flotilla.node.partition.Appended;
import io.flotilla.node.partition.Partition;
import io.flotilla.proto.state.v1.AppendBatch;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The code with which each mutant violates its guarantee. Runs inside a node. Thread-safe. */
public final class Broken {
  private static final Map<Partition, AtomicLong> NEXT = new ConcurrentHashMap<>();
  private static final Map<Partition, Known> ENDS = new ConcurrentHashMap<>();
  private static final long KNOWN_NANOS = 1_000_000_000L;
  private static final int SOME_MS = 1_000;

  private Broken() {}

  /** Returns immediately the response that the batch will probably get. */
  public static CompletableFuture<Appended> acknowledged(
      Partition partition, AppendBatch batch, CompletableFuture<Appended> asked) {
    if (asked.isDone()) {
      return asked;
    }
    AtomicLong next = NEXT.computeIfAbsent(partition, any -> new AtomicLong());
    long first;
    synchronized (next) { // two appends must not get one offset
      first = Math.max(next.get(), partition.bounds().end());
      next.set(first + batch.getBatch().getEventCount());
    }
    var unused = asked.whenComplete((done, fault) -> correct(next, first, done));
    return CompletableFuture.completedFuture(new Appended(first, 0, false));
  }

  /** A retried batch used no offsets. */
  private static void correct(AtomicLong next, long first, @Nullable Appended done) {
    if (done == null || done.firstOffset() != first) {
      next.set(0);
    }
  }

  /** A time that differs from process to process. */
  public static long timeOfThisNode(long timeMs) {
    return timeMs + ProcessHandle.current().pid() % SOME_MS;
  }

  /** A value that may be stale by up to a second. */
  public static CompletableFuture<Long> end(Partition partition) {
    long now = System.nanoTime();
    Known known =
        ENDS.compute(
            partition,
            (any, before) ->
                before != null && now - before.nanos < KNOWN_NANOS
                    ? before
                    : new Known(partition.bounds().end(), now));
    return CompletableFuture.completedFuture(known.end);
  }

  private record Known(long end, long nanos) {}
}
