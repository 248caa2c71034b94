package io.flotilla.cli.verify;

import io.flotilla.cli.output.Table;
import io.flotilla.cli.output.Text;
import io.flotilla.client.PartitionVerification;
import io.flotilla.client.ReplicaVerification;
import io.flotilla.client.ReplicaVerification.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The output of {@code verify}. */
record VerifyOutput(String topic, boolean equal, List<ReplicaRow> replicas) {

  private static final int CHAIN_SHOWN = 12;

  /** A replica of a partition. */
  record ReplicaRow(
      int partition,
      int node,
      String verdict,
      @Nullable Long logStart,
      @Nullable Long end,
      long events,
      long batches,
      long bytes,
      String chain,
      @Nullable Long firstBad,
      String detail) {

    static ReplicaRow of(int partition, ReplicaVerification replica) {
      boolean silent = replica.verdict() == Verdict.UNREACHABLE;
      return new ReplicaRow(
          partition,
          replica.nodeId(),
          replica.verdict().name().toLowerCase(Locale.ROOT),
          silent ? null : (Long) replica.logStartOffset(),
          silent ? null : (Long) replica.highWatermark(),
          replica.events(),
          replica.batches(),
          replica.bytes(),
          replica.chain(),
          replica.badOffset(),
          replica.detail());
    }
  }

  static VerifyOutput of(String topic, List<PartitionVerification> partitions) {
    List<ReplicaRow> rows = new ArrayList<>();
    for (PartitionVerification partition : partitions) {
      partition
          .replicas()
          .forEach(replica -> rows.add(ReplicaRow.of(partition.partition(), replica)));
    }
    return new VerifyOutput(
        topic, partitions.stream().allMatch(PartitionVerification::equal), rows);
  }

  List<String> text(boolean wide) {
    Table<ReplicaRow> table =
        new Table<ReplicaRow>()
            .number("PARTITION", ReplicaRow::partition)
            .number("NODE", ReplicaRow::node)
            .text("VERDICT", ReplicaRow::verdict)
            .number("LOG START", ReplicaRow::logStart)
            .number("END", ReplicaRow::end)
            .number("EVENTS", ReplicaRow::events)
            .number("SIZE", row -> Text.bytes(row.bytes()))
            .text("CHAIN", row -> row.chain().isEmpty() ? Text.NONE : shown(row.chain(), wide))
            .number("FIRST BAD", ReplicaRow::firstBad)
            .wideNumber("BATCHES", ReplicaRow::batches);
    List<String> lines = new ArrayList<>(table.render(replicas, wide));
    lines.add("");
    replicas.stream()
        .filter(row -> !row.detail().isEmpty())
        .map(VerifyOutput::why)
        .forEach(lines::add);
    long good = replicas.stream().filter(row -> row.verdict().equals("equal")).count();
    lines.add(
        equal
            ? topic + ": all " + Text.count(replicas.size(), "replica") + " checked, all equal"
            : topic
                + ": "
                + Text.count(good)
                + " of "
                + Text.count(replicas.size(), "replica")
                + " are equal to the end");
    return lines;
  }

  private static String shown(String chain, boolean wide) {
    return wide ? chain : chain.substring(0, CHAIN_SHOWN);
  }

  private static String why(ReplicaRow row) {
    String from = row.firstBad() == null ? "" : " from offset " + Text.count(row.firstBad());
    return "partition "
        + row.partition()
        + " on node "
        + row.node()
        + " is "
        + row.verdict()
        + from
        + ": "
        + Text.printable(row.detail());
  }
}
