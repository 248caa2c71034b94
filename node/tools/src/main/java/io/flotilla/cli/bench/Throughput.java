package io.flotilla.cli.bench;

import java.util.List;
import java.util.Locale;

/** Events and bytes per second: the median over the time windows of a measurement. */
public record Throughput(
    double eventsPerSecond, double mbPerSecond, double mbPerSecondMin, double mbPerSecondMax) {

  /** One window. */
  public record Window(double seconds, long events, long bytes) {
    double events1s() {
      return events / seconds;
    }

    double mb1s() {
      return bytes / 1e6 / seconds;
    }
  }

  public static Throughput of(List<Window> windows) {
    Spread events = Spread.of(windows.stream().mapToDouble(Window::events1s));
    Spread mb = Spread.of(windows.stream().mapToDouble(Window::mb1s));
    return new Throughput(events.median(), mb.median(), mb.least(), mb.most());
  }

  public String text() {
    return String.format(
        Locale.ROOT,
        "%,.0f events/s  %.1f MB/s (%.1f to %.1f)",
        eventsPerSecond,
        mbPerSecond,
        mbPerSecondMin,
        mbPerSecondMax);
  }
}
