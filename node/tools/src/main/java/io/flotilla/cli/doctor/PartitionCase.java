package io.flotilla.cli.doctor;

import io.flotilla.cli.output.Table;
import io.flotilla.cli.output.Text;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The output of {@code explain partition}. */
record PartitionCase(
    String topic,
    int partition,
    String result,
    String message,
    String where,
    List<Reason> reasons,
    boolean writable,
    @Nullable Integer leader,
    @Nullable Long term,
    int majority,
    List<ReplicaRow> replicas) {

  record ReplicaRow(
      int node,
      String address,
      String role,
      @Nullable Long silentMs,
      @Nullable Long end,
      @Nullable Long lagEvents) {}

  List<String> text(boolean wide) {
    Table<ReplicaRow> table =
        new Table<ReplicaRow>()
            .number("NODE", ReplicaRow::node)
            .text("ADDRESS", ReplicaRow::address)
            .text("ROLE", row -> row.role().equals("unknown") ? "silent" : row.role())
            .number("SILENT S", row -> row.silentMs() == null ? Text.NONE : row.silentMs() / 1000)
            .number("END", ReplicaRow::end)
            .number("LAG EVENTS", ReplicaRow::lagEvents);
    List<String> lines = new ArrayList<>(Reason.text(message, where, reasons));
    lines.add("");
    lines.addAll(table.render(replicas, wide));
    return lines;
  }
}
