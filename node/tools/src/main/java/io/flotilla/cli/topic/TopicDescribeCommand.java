package io.flotilla.cli.topic;

import static io.flotilla.proto.v1.RestoreState.RESTORE_STATE_FOLLOWING;

import com.google.common.collect.Maps;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.WatchableAction;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Table;
import io.flotilla.cli.output.Text;
import io.flotilla.cli.topic.TopicDetail.PartitionRow;
import io.flotilla.client.Admin;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.FlotillaClientException.Kind;
import io.flotilla.client.PartitionDescription;
import io.flotilla.client.PartitionOffsetInfo;
import io.flotilla.client.StartPosition;
import io.flotilla.client.TopicDescription;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Parameters;

/** {@code flotilla topic describe NAME}. */
@Examples(
    value = {"flotilla topic describe orders", "flotilla topic describe orders -o json"},
    seeAlso = {"flotilla cluster describe", "flotilla topic list"})
final class TopicDescribeCommand extends WatchableAction<TopicDetail> {

  @Parameters(paramLabel = "NAME", description = "The topic.")
  String name = "";

  @Override
  protected String topic() {
    return name;
  }

  @Override
  protected String intent() {
    return "describe topic \"" + name + "\"";
  }

  @Override
  protected void queryAndPrint(FlotillaClient client, Printer printer) {
    Admin admin = client.admin();
    TopicDescription topic = admin.describeTopic(name, true);
    Map<Integer, PartitionOffsetInfo> starts =
        isReadable(topic, admin) ? offsets(admin, StartPosition.earliest(), printer) : Map.of();
    Map<Integer, PartitionOffsetInfo> ends =
        starts.isEmpty() ? Map.of() : offsets(admin, StartPosition.latest(), printer);
    TopicDetail detail =
        new TopicDetail(
            topic.name(),
            topic.topicId(),
            topic.partitionCount(),
            topic.replicationFactor(),
            topic.created(),
            topic.partitions().stream().map(p -> row(p, starts, ends)).toList(),
            SettingText.rows(topic.settings(), topic.ownSettings()),
            topic.storedBytes(),
            topic.restore(),
            topic.scheduledEvents());
    printer.one(detail, d -> text(d, printer.wide()));
  }

  /** While a topic is being restored, calls for its offsets wait, except on a standby. */
  private static boolean isReadable(TopicDescription topic, Admin admin) {
    try {
      return topic.restore().isEmpty()
          || admin.backups().listRestores().stream()
              .anyMatch(one ->
                  one.getId().equals(topic.restore()) && one.getState() == RESTORE_STATE_FOLLOWING);
    } catch (FlotillaClientException e) {
      if (e.reason() != ErrorReason.ERROR_REASON_PERMISSION_DENIED) {
        throw e;
      }
      return false;
    }
  }

  /** Offsets by partition. If a partition has no leader, returns none and prints a note. */
  private Map<Integer, PartitionOffsetInfo> offsets(
      Admin admin, StartPosition position, Printer printer) {
    try {
      return Maps.uniqueIndex(admin.listOffsets(name, position), PartitionOffsetInfo::partition);
    } catch (FlotillaClientException e) {
      if (e.kind() == Kind.REFUSED) {
        throw e;
      }
      printer.note("note: offsets are not known now: " + e.getMessage());
      return Map.of();
    }
  }

  private static PartitionRow row(
      PartitionDescription partition,
      Map<Integer, PartitionOffsetInfo> starts,
      Map<Integer, PartitionOffsetInfo> ends) {
    PartitionOffsetInfo start = starts.get(partition.partition());
    PartitionOffsetInfo end = ends.get(partition.partition());
    return new PartitionRow(
        partition.partition(),
        partition.raftGroup(),
        partition.replicas(),
        partition.leader() == null ? null : partition.leader().nodeId(),
        partition.leader() == null ? null : partition.leader().term(),
        start == null ? null : start.offset(),
        end == null ? null : end.offset(),
        partition.storedBytes(),
        partition.evictedBytes(),
        end == null ? null : end.stableOffset());
  }

  private List<String> text(TopicDetail topic, boolean wide) {
    List<String> lines = new ArrayList<>();
    lines.add("topic     " + topic.name() + " (id " + topic.topicId() + ")");
    if (!topic.restore().isEmpty()) {
      lines.add(
          "state     not open: " + topic.restore() + " fills it; see flotilla operation list");
    }
    lines.add(
        "size      "
            + Text.count(topic.partitionCount(), "partition")
            + ", "
            + Text.count(topic.replicationFactor(), "replica")
            + " each");
    Long bytes = topic.storedBytes();
    long evicted = topic.partitions().stream().mapToLong(PartitionRow::evictedBytes).sum();
    lines.add(
        "stored    "
            + (bytes == null
                ? "not known: a partition has no replica that responds"
                : Text.bytes(bytes)
                    + (evicted > 0 ? ", of which " + Text.bytes(bytes - evicted) + " is local" : "")
                    + ", "
                    + Text.bytes((bytes - evicted) * topic.replicationFactor())
                    + " with all replicas"));
    if (topic.scheduledEvents() > 0) {
      String events = Text.count(topic.scheduledEvents(), "event");
      lines.add("scheduled " + events + "; see flotilla scheduled list " + topic.name());
    }
    boolean held =
        topic.partitions().stream()
            .anyMatch(row -> row.stable() != null && row.end() != null && row.stable() < row.end());
    if (held) {
      lines.add(
          "held      readers stop at STABLE; see flotilla transaction list --topic "
              + topic.name());
    }
    lines.add("created   " + Text.time(topic.created(), utc()));
    for (TopicDetail.SettingRow setting : topic.settings()) {
      lines.add(
          "setting   " + setting.name() + "=" + setting.value() + " (" + setting.source() + ")");
    }
    lines.add("");
    Table<PartitionRow> table =
        new Table<PartitionRow>()
            .number("PARTITION", PartitionRow::partition)
            .number("LEADER", PartitionRow::leader)
            .number("TERM", PartitionRow::term)
            .text("REPLICAS", row -> Text.join(",", row.replicas()))
            .number("RAFT GROUP", row -> String.valueOf(row.raftGroup()))
            .number("LOG START", PartitionRow::logStart)
            .number("END", PartitionRow::end)
            .number("EVENTS", TopicDescribeCommand::events)
            .number("SIZE", row -> Text.bytesOrNone(row.storedBytes()));
    if (held) {
      table = table.number("STABLE", PartitionRow::stable);
    }
    if (evicted > 0) {
      table = table.number("EVICTED", row -> Text.bytes(row.evictedBytes()));
    }
    lines.addAll(table.render(topic.partitions(), wide));
    return lines;
  }

  private static Object events(PartitionRow row) {
    return row.logStart() == null || row.end() == null ? Text.NONE : row.end() - row.logStart();
  }
}
