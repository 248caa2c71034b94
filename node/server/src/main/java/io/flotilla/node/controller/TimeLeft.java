package io.flotilla.node.controller;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Estimates when operations end, from how fast their remaining bytes fell in the last minute. So
 * events that arrive meanwhile count. One thread samples; any thread may ask.
 */
final class TimeLeft {
  private static final Duration WINDOW = Duration.ofMinutes(1);

  private record Sample(long nanos, long bytes, int groups) {}

  private final Map<String, Deque<Sample>> samples = new HashMap<>();

  synchronized void sample(List<Operations.Operation> operations, long nanos) {
    samples.keySet().retainAll(operations.stream().map(Operations.Operation::id).toList());
    for (Operations.Operation one : operations) {
      Deque<Sample> past = samples.computeIfAbsent(one.id(), id -> new ArrayDeque<>());
      // More groups are new work, not a lack of progress.
      past.removeIf(
          old ->
              nanos - old.nanos > WINDOW.toNanos()
                  || old.groups < one.groups()
                  || old.bytes < one.bytes());
      past.add(new Sample(nanos, one.bytes(), one.groups()));
    }
  }

  /** In whole seconds; zero while the remaining bytes do not fall. */
  synchronized Duration of(String id) {
    Deque<Sample> past = samples.get(id);
    if (past == null || past.getFirst().bytes <= past.getLast().bytes) {
      return Duration.ZERO;
    }
    Sample first = past.getFirst();
    Sample last = past.getLast();
    double seconds = (last.nanos - first.nanos) / 1e9;
    return Duration.ofSeconds((long) Math.ceil(seconds * last.bytes / (first.bytes - last.bytes)));
  }
}
