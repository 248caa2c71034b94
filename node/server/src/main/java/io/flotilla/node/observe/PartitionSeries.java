package io.flotilla.node.observe;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.metrics.Metric;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.raft.Replica;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Metrics for each replica on this node, seven series each, served on request as {@code
 * /metrics/partitions}. The text is built for each request, so even a thousand partitions retain no
 * memory. Thread-safe.
 */
record PartitionSeries(MetricSources of) {

  private record Row(String topic, Partition partition, Replica replica) {}

  private record Column(Metric metric, ToLongFunction<Row> value) {}

  private static final List<Column> COLUMNS =
      List.of(
          column(
              "flotilla_partition_log_start_offset",
              "The first offset that is kept.",
              row -> row.partition.logStartOffset()),
          column(
              "flotilla_partition_end_offset",
              "The first offset that cannot be read on this node yet.",
              row -> row.partition.bounds().end()),
          column(
              "flotilla_partition_stored_bytes",
              "Bytes of the events that the replica keeps, after compression.",
              row -> row.partition.status().storedBytes()),
          column(
              "flotilla_partition_leading",
              "1 if this node leads the partition, else 0.",
              row -> row.partition.leads() ? 1 : 0),
          column(
              "flotilla_partition_term",
              "The term of the partition's Raft group.",
              row -> row.replica.status().term()),
          column(
              "flotilla_partition_apply_lag_entries",
              "Entries of its Raft group that are committed but not yet applied on this node.",
              row -> row.replica.behindEntries()),
          column(
              "flotilla_partition_in_flight_bytes",
              "Bytes that its leader has accepted and not yet acknowledged.",
              row -> row.partition.inFlightBytes()));

  static final List<Metric> METRICS = COLUMNS.stream().map(Column::metric).toList();

  private static Column column(String name, String help, ToLongFunction<Row> value) {
    return new Column(Metric.gauge(name, help, "topic", "partition"), value);
  }

  /**
   * The metrics in the Prometheus text format.
   *
   * @param topic the topic to report; empty for all topics
   */
  String text(String topic) {
    List<Row> rows =
        of.partitions().partitions().stream()
            .sorted(Comparator.comparing(Partition::id))
            .map(this::row)
            .filter(row -> row != null && (topic.isEmpty() || row.topic.equals(topic)))
            .toList();
    StringBuilder text = new StringBuilder();
    for (Column column : COLUMNS) {
      String name = column.metric.name();
      text.append("# HELP %s %s\n# TYPE %s gauge\n".formatted(name, column.metric.help(), name));
      for (Row row : rows) {
        text.append(name)
            .append("{node=\"")
            .append(of.config().id())
            .append("\",topic=\"")
            .append(row.topic)
            .append("\",partition=\"")
            .append(row.partition.id().partition())
            .append("\"} ")
            .append(column.value.applyAsLong(row))
            .append('\n');
      }
    }
    return text.toString();
  }

  private @Nullable Row row(Partition partition) {
    MetadataImage image = of.images().get();
    TopicInfo topic = image.topic(partition.id().topicId());
    if (topic == null) {
      return null; // The topic was deleted, and the replica will be closed.
    }
    RaftGroupInfo group = image.group(topic, partition.id().partition());
    Replica replica = group == null ? null : of.raft().replica(group.group());
    return replica == null ? null : new Row(topic.name(), partition, replica);
  }
}
