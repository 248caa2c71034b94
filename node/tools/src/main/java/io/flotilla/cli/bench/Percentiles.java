package io.flotilla.cli.bench;

import java.util.Locale;
import org.HdrHistogram.Histogram;

/** Percentiles of latencies. */
public record Percentiles(double p50Ms, double p90Ms, double p99Ms, double p999Ms, double maxMs) {

  /**
   * The percentiles of all recorded values.
   *
   * @param micros latencies in microseconds
   */
  public static Percentiles of(Histogram micros) {
    return new Percentiles(
        at(micros, 50), at(micros, 90), at(micros, 99), at(micros, 99.9), at(micros, 100));
  }

  private static double at(Histogram micros, double percentile) {
    return micros.getValueAtPercentile(percentile) / 1000.0;
  }

  public String text() {
    return String.format(
        Locale.ROOT,
        "p50 %.2f  p90 %.2f  p99 %.2f  p99.9 %.2f  max %.1f ms",
        p50Ms,
        p90Ms,
        p99Ms,
        p999Ms,
        maxMs);
  }
}
