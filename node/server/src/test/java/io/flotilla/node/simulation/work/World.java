package io.flotilla.node.simulation.work;

import com.google.common.base.Joiner;
import io.flotilla.proto.internal.v1.TakeJobsRequest;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The clock, the chance, and the faults of one simulation. One thread. */
final class World {
  static final String GROUP = "g";

  private static final boolean TRACES = Boolean.getBoolean("flotilla.simulation.trace");
  private static final int TASKS_AT_ONE_TIME_MAX = 20_000;

  /** Each simulation has some of them. */
  enum Fault {
    DELAY,
    LINK,
    LOSS,
    FREEZE,
    CRASH,
    LONG_JOB,
    HANDLER,
    STRAY_ANSWER,
    BAD_EVENT,
    POISON,
    UNDECODABLE,
    DEAD_LETTER,
    PROPOSAL,
    ELECTION,
    RESTART,
    TRIM,
    COMPACT,
    READ,
    MEMORY,
    RESOLVE,
    REDRIVE,
    RESET
  }

  private record Task(long ms, long number, Runnable action) {}

  /** One direction of a stream: it delays messages, and keeps their order. */
  final class Pipe {
    private long lastMs;
    boolean broken;

    void send(Runnable arrival) {
      lastMs = Math.max(lastMs, nowMs + delayMs());
      after(
          lastMs - nowMs,
          () -> {
            if (!broken) {
              arrival.run();
            }
          });
    }
  }

  final Random random;
  final @Nullable Mutant mutant;
  final Set<Fault> faults = EnumSet.noneOf(Fault.class);
  final boolean unordered;

  /** Whether some jobs take many lease times, up to minutes. That outlasts the faults. */
  final boolean hasLongJobs;

  /** The requests for jobs, by their ids. */
  final Map<Long, TakeJobsRequest> takes = new HashMap<>();

  long generation = 1;

  /** Whether the events that always fail or crash their workers are handled now. */
  boolean handlersAreFixed;

  long nowMs = 1_000_000;

  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Task::ms).thenComparingLong(Task::number));
  private long taskCount;

  World(long seed, @Nullable Mutant mutant) {
    this.random = new Random(new Random(seed).nextLong());
    this.mutant = mutant;
    this.unordered = mutant == null && oneIn(6);
    int rarity = 1 + random.nextInt(4);
    for (Fault fault : Fault.values()) {
      if (mutant == null ? oneIn(rarity) : mutant.needs.contains(fault)) {
        faults.add(fault);
      }
    }
    this.hasLongJobs = faults.contains(Fault.LONG_JOB);
  }

  boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }

  boolean strikes(Fault fault, int oneIn) {
    return faults.contains(fault) && oneIn(oneIn);
  }

  <T> T any(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  long delayMs() {
    return random.nextInt(strikes(Fault.DELAY, 40) ? 800 : 3);
  }

  void after(long ms, Runnable action) {
    tasks.add(new Task(nowMs + Math.max(0, ms), taskCount++, action));
  }

  void runFor(long ms) {
    long endMs = nowMs + ms;
    int atOneTime = 0;
    while (!tasks.isEmpty() && tasks.element().ms() <= endMs) {
      Task next = tasks.remove();
      atOneTime = next.ms() == nowMs ? atOneTime + 1 : 0;
      Invariant.RESTS.require(atOneTime < TASKS_AT_ONE_TIME_MAX, "time stands still", nowMs);
      nowMs = next.ms();
      next.action().run();
    }
    nowMs = endMs;
  }

  void runUntil(BooleanSupplier done, long msMax) {
    for (long endMs = nowMs + msMax; nowMs < endMs && !done.getAsBoolean(); ) {
      runFor(500);
    }
  }

  void trace(Object... words) {
    if (TRACES) {
      System.err.println(nowMs + " " + Joiner.on(' ').join(words).replaceAll("\\s+", " "));
    }
  }
}
