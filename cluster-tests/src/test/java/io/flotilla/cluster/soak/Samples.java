package io.flotilla.cluster.soak;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;

/** The measurements of a run, and the times of its phases. Thread-safe. */
final class Samples {
  /** In place of a node's id. */
  static final int CLUSTER = 0;

  record Sample(double minute, Gauge gauge, int node, double value) {}

  record Mark(double minute, String what) {}

  private final long beginNanos = System.nanoTime();
  private final List<Sample> all = new ArrayList<>();
  private final List<Mark> marks = new ArrayList<>();

  double minute() {
    return (System.nanoTime() - beginNanos) / 60e9;
  }

  /** Ignores NaN. */
  synchronized void add(Gauge gauge, int node, double value) {
    if (!Double.isNaN(value)) {
      all.add(new Sample(minute(), gauge, node, value));
    }
  }

  synchronized void mark(String what) {
    marks.add(new Mark(minute(), what));
  }

  synchronized List<Mark> marks() {
    return List.copyOf(marks);
  }

  /** By node. */
  synchronized Map<Integer, List<Sample>> of(Gauge gauge, double fromMinute) {
    return all.stream()
        .filter(one -> one.gauge() == gauge && one.minute() >= fromMinute)
        .collect(Collectors.groupingBy(Sample::node, TreeMap::new, Collectors.toList()));
  }

  /** Of all nodes. */
  DoubleStream values(Gauge gauge, double fromMinute) {
    return of(gauge, fromMinute).values().stream().flatMap(List::stream).mapToDouble(Sample::value);
  }

  synchronized String csv() {
    return all.stream()
        .map(
            one ->
                String.format(
                    Locale.ROOT,
                    "%.3f,\"%s\",%d,%.2f\n",
                    one.minute(),
                    one.gauge().title,
                    one.node(),
                    one.value()))
        .collect(Collectors.joining("", "minute,gauge,node,value\n", ""));
  }
}
