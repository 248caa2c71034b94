package io.flotilla.cli.doctor;

import io.flotilla.cli.output.Table;
import io.flotilla.cli.output.Text;
import io.flotilla.doctor.Check;
import io.flotilla.doctor.Checks;
import io.flotilla.doctor.Evidence;
import io.flotilla.doctor.Finding;
import io.flotilla.doctor.Verdict;
import io.flotilla.text.DisplayFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The output of {@code doctor}. Its partition is null without {@code --partition}. */
record Diagnosis(String result, List<Row> checks, @Nullable PartitionRow partition) {

  private static final String NOT_ASKED =
      "not checked, because they need metrics over time: PublishFailing, PublishSlow,"
          + " LeadershipFlapping, StoreStalled (monitoring/alerts.yaml in the release archive)";

  record Row(
      String check,
      String result,
      List<String> findings,
      String remedy,
      String command,
      String runbook) {

    static Row of(Finding finding) {
      boolean wrong = finding.wrong();
      return new Row(
          finding.check().label(),
          finding.verdict().text(),
          finding.what(),
          wrong ? finding.check().remedy() : "",
          wrong
              ? String.join(" ", finding.command().stream().map(DisplayFormat::shellWord).toList())
              : "",
          wrong ? finding.check().runbook() : "");
    }
  }

  /** Whether a partition is writable. Its replicas begin with that of the preferred leader. */
  record PartitionRow(
      String message,
      boolean writable,
      @Nullable Integer leader,
      @Nullable Long term,
      int majority,
      List<ReplicaRow> replicas) {

    List<String> table(boolean wide) {
      return new Table<ReplicaRow>()
          .number("NODE", ReplicaRow::node)
          .text("ADDRESS", ReplicaRow::address)
          .text("ROLE", row -> row.role().equals("unknown") ? "silent" : row.role())
          .number("SILENT S", row -> row.silentMs() == null ? Text.NONE : row.silentMs() / 1000)
          .number("END", ReplicaRow::end)
          .number("LAG EVENTS", ReplicaRow::lagEvents)
          .render(replicas, wide);
    }
  }

  record ReplicaRow(
      int node,
      String address,
      String role,
      @Nullable Long silentMs,
      @Nullable Long end,
      @Nullable Long lagEvents) {}

  static Diagnosis of(Evidence evidence, Set<Check> wanted) {
    List<Finding> findings = new ArrayList<>(Checks.all(evidence));
    findings.removeIf(finding -> !wanted.contains(finding.check()));
    // A script that asks for certain checks must not take their absence for health.
    boolean unanswered =
        wanted.size() < Check.values().length
            && findings.stream().anyMatch(one -> one.verdict() == Verdict.UNKNOWN);
    Verdict result = unanswered ? Verdict.FAIL : Checks.result(findings);
    return new Diagnosis(result.text(), findings.stream().map(Row::of).toList(), null);
  }

  List<String> text(boolean wide) {
    Table<Row> table =
        new Table<Row>()
            .text("RESULT", Row::result)
            .text("CHECK", Row::check)
            .text("FOUND", row -> row.findings().get(0));
    List<String> lines = new ArrayList<>(table.render(checks, wide));
    for (Row row : checks) {
      if (!row.remedy().isEmpty()) {
        lines.add("");
        lines.add(row.check());
        row.findings().forEach(found -> lines.add("  found  " + Text.printable(found)));
        lines.add("  do     " + row.remedy());
        lines.add("  look   " + row.command());
        if (!row.runbook().isEmpty()) {
          lines.add("  more   " + row.runbook());
        }
      }
    }
    lines.add("");
    if (partition == null) {
      lines.add(NOT_ASKED);
      lines.add(result.equals("ok") ? "nothing is wrong" : "something is wrong: " + result);
    } else {
      lines.addAll(partition.table(wide));
      lines.add("");
      lines.add(Text.printable(partition.message()));
    }
    return lines;
  }
}
