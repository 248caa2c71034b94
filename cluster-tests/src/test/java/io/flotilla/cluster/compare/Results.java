package io.flotilla.cluster.compare;

import io.flotilla.cli.bench.Spread;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.text.NumberFormat;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * Appends each result to a file, and writes the report and the chart again. The latest run of a
 * load replaces its earlier runs in both. Confined to one thread.
 */
final class Results {
  private static final JsonMapper JSON =
      JsonMapper.builder().enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();

  /**
   * @param run its start, build and settings
   * @param figures none if the trial failed
   */
  record Result(String run, String load, Column column, Map<Figure, Double> figures) {}

  final Path folder;
  private final Path file;
  private final String run;
  private final List<Result> all = new ArrayList<>();

  Results(Path folder, String settings) throws IOException {
    this.folder = Files.createDirectories(folder);
    this.file = folder.resolve("results.ndjson");
    this.run =
        "%s, commit %s, JDK %d, %d cores, %s"
            .formatted(
                Instant.now().truncatedTo(ChronoUnit.SECONDS),
                Cluster.run(
                    "git", "-C", Cluster.HOME.toString(), "describe", "--always", "--dirty"),
                Runtime.version().feature(),
                Runtime.getRuntime().availableProcessors(),
                settings);
    if (Files.exists(file)) {
      for (String line : Files.readAllLines(file)) {
        keep(JSON.readValue(line, Result.class));
      }
    }
  }

  private void keep(Result result) {
    all.removeIf(old -> old.load.equals(result.load) && !old.run.equals(result.run));
    all.add(result);
  }

  void add(Load load, Column column, Map<Figure, Double> figures) throws IOException {
    Result result = new Result(run, load.name(), column, figures);
    Files.writeString(
        file,
        JSON.writeValueAsString(result) + "\n",
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
    keep(result);
    write();
  }

  private Stream<Map<Figure, Double>> rounds(String load, Column column) {
    return all.stream()
        .filter(one -> one.load.equals(load) && one.column == column)
        .map(Result::figures);
  }

  private double[] values(String load, Column column, Figure figure) {
    return rounds(load, column)
        .flatMap(one -> Stream.ofNullable(one.get(figure)))
        .mapToDouble(value -> value)
        .toArray();
  }

  Optional<Spread> spread(String load, Column column, Figure figure) {
    double[] values = values(load, column, figure);
    return values.length == 0 ? Optional.empty() : Optional.of(Spread.of(Arrays.stream(values)));
  }

  /** Returns the report. */
  String write() throws IOException {
    StringBuilder text = new StringBuilder("Medians of the rounds, and their ranges.\n\n");
    all.stream().map(Result::run).distinct().forEach(one -> text.append("- " + one + "\n"));
    StringBuilder warmth = new StringBuilder(head("Compiling; last round ÷ first"));
    for (Load.Table table : Load.TABLES) {
      text.append(head(table.title()));
      for (Load load : table.loads()) {
        String title = load.title();
        for (Figure figure : load.figures()) {
          text.append(row(title + ": " + figure.unit, column -> cell(load.name(), column, figure)));
          title = "the same";
        }
        warmth.append(
            row(load.name() + ": " + load.figures().get(0).unit, column -> warmth(load, column)));
      }
    }
    text.append("\nWere they warm? Compiling is in " + Figure.COMPILING.unit + ".\n")
        .append(warmth);
    Files.writeString(folder.resolve("report.md"), text);
    Files.writeString(folder.resolve("beside-kafka.svg"), Chart.of(this));
    return text.toString();
  }

  private static String head(String title) {
    return "\n" + row(title, column -> column.title) + "|---|---|---|---|---|\n";
  }

  private static String row(String title, Function<Column, String> cell) {
    return Stream.of(Column.values())
        .map(cell)
        .collect(Collectors.joining(" | ", "| " + title + " | ", " |\n"));
  }

  private String cell(String load, Column column, Figure figure) {
    long failed = rounds(load, column).filter(Map::isEmpty).count();
    return spread(load, column, figure)
            .map(one ->
                "**%s** (%s–%s)"
                    .formatted(number(one.median()), number(one.least()), number(one.most())))
            .orElse("")
        + (failed == 0 ? "" : " " + failed + " failed");
  }

  private String warmth(Load load, Column column) {
    double[] values = values(load.name(), column, load.figures().get(0));
    return spread(load.name(), column, Figure.COMPILING)
        .map(one ->
            String.format(
                Locale.ROOT, "%.0f %%; %.2f", one.median(), values[values.length - 1] / values[0]))
        .orElse("");
  }

  /** Two or three digits, since rounds differ by more. */
  static String number(double value) {
    BigDecimal rounded = BigDecimal.valueOf(value).round(new MathContext(value < 100 ? 2 : 3));
    return NumberFormat.getInstance(Locale.US).format(rounded);
  }
}
