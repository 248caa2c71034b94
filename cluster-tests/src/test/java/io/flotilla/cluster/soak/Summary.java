package io.flotilla.cluster.soak;

import com.google.errorprone.annotations.FormatMethod;
import io.flotilla.cli.bench.Spread;
import io.flotilla.cluster.soak.Samples.Sample;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.DoubleStream;

/** The figures of a run's quiet phase, and what is wrong with them. Immutable. */
final class Summary {
  /** In a shorter quiet phase the nodes still warm up, so more of a rise is noise. */
  private static final double WARM_MINUTES = 20;

  private static final double COLD_NOISE_FACTOR = 3;
  private static final double RESIDENT_MB_MAX = (1 << 30) / 1e6;
  private static final double FULL_PERCENT_MIN = 60;
  private static final double FULL_PERCENT_MAX = 80;
  private static final double TURNOVERS_PER_HOUR_MIN = 10;
  private static final String FAILED = "FAILED: ";

  private final Samples samples;
  private final double fromMinute;
  private final List<String> lines = new ArrayList<>();

  Summary(Samples samples, double fromMinute) {
    this.samples = samples;
    this.fromMinute = fromMinute;
    if (samples.values(Gauge.PUBLISHED, fromMinute).count() < Growth.SAMPLES_MIN) {
      add(false, "the quiet phase has too few samples");
      return;
    }
    for (Gauge gauge : Gauge.values()) {
      if (Double.isFinite(gauge.noise)) {
        growth(gauge);
      }
    }
    figures();
  }

  private void growth(Gauge gauge) {
    double noise =
        gauge.noise * (samples.minute() - fromMinute < WARM_MINUTES ? COLD_NOISE_FACTOR : 1);
    Map<Integer, List<Sample>> curves = samples.of(gauge, fromMinute);
    curves.values().removeIf(curve -> curve.size() < Growth.SAMPLES_MIN);
    if (curves.isEmpty()) {
      add(false, "NOT MEASURED: %s %s", gauge.title, gauge.metric);
    }
    curves.forEach(
        (node, curve) -> {
          Growth levels = Growth.of(curve.stream().mapToDouble(Sample::value).toArray());
          boolean grows = levels.keepsGrowing(noise);
          add(
              !grows,
              "%-34s %-7s %7.1f %7.1f %7.1f%s",
              gauge.title,
              node == Samples.CLUSTER ? "" : "node " + node,
              levels.first(),
              levels.second(),
              levels.third(),
              grows ? " keeps growing" : "");
        });
  }

  private void figures() {
    double resident = samples.values(Gauge.RESIDENT, 0).max().orElse(Double.NaN);
    add(
        resident <= RESIDENT_MB_MAX,
        "resident memory in the whole run: at most %.0f MB of %.0f",
        resident,
        RESIDENT_MB_MAX);
    Spread full = spread(Gauge.DISK);
    add(
        full.median() >= FULL_PERCENT_MIN && full.median() <= FULL_PERCENT_MAX,
        "the disks are %.0f %% full (%.0f to %.0f)",
        full.median(),
        full.least(),
        full.most());
    double stored = perMinute(Gauge.PUBLISHED);
    double turnovers = 60 * stored / spread(Gauge.USED).median();
    add(
        turnovers >= TURNOVERS_PER_HOUR_MIN,
        "at %.1f MB/s, their used space turns over %.1f times an hour",
        stored / 60,
        turnovers);
    add(
        true,
        "bytes written to a disk for each stored byte: %.2f (aim: 3.5)",
        perMinute(Gauge.WRITTEN) / stored);
    add(
        true,
        "publish p99: %.0f ms in the median sample, %.0f ms in the worst",
        spread(Gauge.P99).median(),
        spread(Gauge.P99).most());
  }

  private Spread spread(Gauge gauge) {
    double[] values = samples.values(gauge, fromMinute).toArray();
    return Spread.of(values.length == 0 ? DoubleStream.of(Double.NaN) : DoubleStream.of(values));
  }

  /** The rate of a counter, on the node where it is highest. */
  private double perMinute(Gauge counter) {
    double most = 0;
    for (List<Sample> curve : samples.of(counter, fromMinute).values()) {
      Sample first = curve.get(0);
      Sample last = curve.get(curve.size() - 1);
      most = Math.max(most, (last.value() - first.value()) / (last.minute() - first.minute()));
    }
    return most;
  }

  @FormatMethod
  private void add(boolean passes, String format, Object... values) {
    lines.add((passes ? "" : FAILED) + String.format(Locale.ROOT, format, values));
  }

  List<String> failures() {
    return lines.stream().filter(line -> line.startsWith(FAILED)).toList();
  }

  @Override
  public String toString() {
    return "The quiet phase, with the level in each third of it:\n"
        + String.join("\n", lines)
        + "\n";
  }
}
