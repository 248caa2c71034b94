package io.flotilla.cluster.soak;

import java.util.Arrays;

/**
 * The level of a series in each third of its time. A level is the lower quartile: peaks and
 * sawteeth leave it alone, but a leak lifts it. Pure.
 */
record Growth(double first, double second, double third) {
  static final int SAMPLES_MIN = 12;

  /** Takes at least {@link #SAMPLES_MIN} values, in the order of time. */
  static Growth of(double[] values) {
    return new Growth(level(values, 0), level(values, 1), level(values, 2));
  }

  private static double level(double[] values, int part) {
    double[] sorted =
        Arrays.stream(values, part * values.length / 3, (part + 1) * values.length / 3)
            .sorted()
            .toArray();
    return sorted[sorted.length / 4];
  }

  /** Whether it has risen by more than the noise, and a quarter of that rise came at the end. */
  boolean keepsGrowing(double noise) {
    return third - first > noise && third - second > (third - first) / 4;
  }
}
