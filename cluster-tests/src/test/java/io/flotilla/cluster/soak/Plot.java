package io.flotilla.cluster.soak;

import com.google.errorprone.annotations.FormatMethod;
import io.flotilla.cluster.soak.Samples.Mark;
import io.flotilla.cluster.soak.Samples.Sample;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Plots samples as SVG: a panel for each gauge, and a curve for each node. Used once. */
final class Plot {
  private static final int COLUMNS = 3;
  private static final int WIDTH = 330;
  private static final int HEIGHT = 90;
  private static final int MARGIN = 60;
  private static final int TICKS = 4;
  private static final List<String> COLOURS = List.of("#333333", "#0a7d5a", "#c0392b", "#3b82f6");

  private final Samples samples;
  private final double minutes;
  private final StringBuilder out = new StringBuilder();

  Plot(Samples samples) {
    this.samples = samples;
    this.minutes = TICKS * Math.ceil(samples.minute() / TICKS);
  }

  String svg() {
    Gauge[] gauges = Gauge.values();
    int rows = (gauges.length + COLUMNS - 1) / COLUMNS;
    add(
        "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d'",
        COLUMNS * (WIDTH + MARGIN) + MARGIN, rows * (HEIGHT + MARGIN) + MARGIN);
    add(" font-family='sans-serif' font-size='12'>");
    add("<rect width='100%%' height='100%%' fill='white'/>");
    legend();
    for (int i = 0; i < gauges.length; i++) {
      add(
          "<g transform='translate(%d,%d)'>",
          MARGIN + (i % COLUMNS) * (WIDTH + MARGIN),
          MARGIN + 20 + (i / COLUMNS) * (HEIGHT + MARGIN));
      panel(gauges[i]);
      add("</g>");
    }
    return out + "</svg>\n";
  }

  private void legend() {
    for (int node = 1; node < COLOURS.size(); node++) {
      add("<text x='%d' y='20' fill='%s'>node %d</text>", node * MARGIN, COLOURS.get(node), node);
    }
    add(
        "<text x='%d' y='40'>Time in minutes. Dashed lines: %s.</text>",
        MARGIN, samples.marks().stream().map(Mark::what).collect(Collectors.joining(", ")));
  }

  private void panel(Gauge gauge) {
    Map<Integer, List<Sample>> curves = samples.of(gauge, 0);
    double most = Math.max(2, samples.values(gauge, 0).max().orElse(0));
    boolean log = gauge == Gauge.P99;
    double unit =
        Math.pow(10, log ? Math.ceil(Math.log10(most)) : Math.floor(Math.log10(most / 2)));
    double top = unit * Math.ceil(most / unit);
    add(
        "<text y='-8' font-weight='bold'>%s%s</text>",
        gauge.title, curves.isEmpty() ? ": NOT MEASURED" : log ? " (logarithmic)" : "");
    axes(log ? 1 : 0, top);
    curves.forEach(
        (node, curve) -> {
          add("<polyline fill='none' stroke='%s' points='", COLOURS.get(node));
          for (Sample one : curve) {
            double share =
                log ? Math.log(Math.max(1, one.value())) / Math.log(top) : one.value() / top;
            add("%.1f,%.1f", WIDTH * one.minute() / minutes, HEIGHT * (1 - share));
          }
          add("'/>");
        });
  }

  private void axes(int bottom, double top) {
    add("<rect width='%d' height='%d' fill='none' stroke='#dddddd'/>", WIDTH, HEIGHT);
    add("<text x='-4' y='8' text-anchor='end'>%,.0f</text>", top);
    add("<text x='-4' y='%d' text-anchor='end'>%d</text>", HEIGHT, bottom);
    for (int i = 0; i <= TICKS; i++) {
      add(
          "<text x='%d' y='%d' text-anchor='middle'>%.0f</text>",
          WIDTH * i / TICKS, HEIGHT + 15, minutes * i / TICKS);
    }
    for (Mark mark : samples.marks()) {
      add(
          "<path d='M%.1f 0v%d' stroke='#aaaaaa' stroke-dasharray='3'/>",
          WIDTH * mark.minute() / minutes, HEIGHT);
    }
  }

  @FormatMethod
  private void add(String format, Object... values) {
    out.append(String.format(Locale.ROOT, format, values)).append(' ');
  }
}
