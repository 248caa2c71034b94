package io.flotilla.cli.backup;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Table;
import io.flotilla.cli.output.Text;
import io.flotilla.client.BackupList;
import io.flotilla.client.BackupPoint;
import io.flotilla.client.FlotillaClient;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla backup list [URL]}. */
@Command(footer = {"", BucketReading.HELP})
@Examples(
    value = {"flotilla backup list", "flotilla backup list s3://acme/prod --prefix orders"},
    seeAlso = {"flotilla topic restore", "flotilla cluster restore"})
final class BackupListCommand extends ClusterAction<BackupListCommand.Output> {

  /** The backups at a URL. */
  record Output(String url, List<ClusterRow> clusters) {}

  /** The backup of one cluster. */
  record ClusterRow(
      String clusterId,
      boolean own,
      long points,
      @Nullable Instant oldest,
      @Nullable PointOutput newest,
      @Nullable Instant newestWhole,
      List<TopicRow> topics,
      int topicCount,
      String foreignPoint,
      String problem) {

    static ClusterRow of(BackupList.Cluster one) {
      BackupPoint newest = one.newest();
      return new ClusterRow(
          one.clusterId(),
          one.own(),
          one.pointCount(),
          one.oldest(),
          newest == null ? null : PointOutput.of(newest),
          one.newestWhole(),
          one.topics().stream().map(TopicRow::of).toList(),
          one.topicCount(),
          one.foreignPoint(),
          one.problem());
    }
  }

  /** A topic in a backup. */
  record TopicRow(String name, long topicId, int partitions, @Nullable Instant lastPoint) {

    static TopicRow of(BackupList.Topic one) {
      return new TopicRow(one.name(), one.topicId(), one.partitionCount(), one.lastPoint());
    }
  }

  @Parameters(
      paramLabel = "URL",
      arity = "0..1",
      converter = UrlConverter.class,
      description = UrlConverter.FORMS + " Default: this cluster's backup.")
  String url = "";

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description = "Only topics whose names begin with this.")
  String prefix = "";

  @Override
  protected String intent() {
    return "list backups";
  }

  @Override
  protected Duration defaultTimeout() {
    return BackupCommands.BUCKET_TIMEOUT;
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws InterruptedException {
    BackupList found =
        BucketReading.of(
            url,
            printer.terminal(),
            () -> client.admin().backups().list(url, prefix),
            (server, environment) -> server.listBackups(environment, url, prefix));
    Output output = new Output(found.url(), found.clusters().stream().map(ClusterRow::of).toList());
    printer.one(output, all -> text(all, printer.wide()));
    return ExitCode.DONE;
  }

  private List<String> text(Output all, boolean wide) {
    List<String> lines = new ArrayList<>();
    lines.add((all.clusters().isEmpty() ? "there is no backup at " : "url        ") + all.url());
    for (ClusterRow cluster : all.clusters()) {
      lines.add("");
      lines.addAll(head(cluster));
      lines.addAll(topics(cluster, wide));
    }
    return lines.stream().map(Text::printable).toList();
  }

  private List<String> head(ClusterRow cluster) {
    List<String> lines = new ArrayList<>();
    lines.add("cluster    " + cluster.clusterId() + (cluster.own() ? " (this cluster)" : ""));
    PointOutput newest = cluster.newest();
    lines.add(
        "points     "
            + Text.count(cluster.points())
            + (newest == null
                ? ""
                : ", from "
                    + TimeConverter.ended(cluster.oldest(), utc())
                    + " to "
                    + newest.end(utc())));
    if (newest != null && !newest.whole()) {
      lines.add("last whole " + TimeConverter.ended(cluster.newestWhole(), utc()));
    }
    if (!cluster.foreignPoint().isEmpty()) {
      lines.add(
          "two copies of this cluster have written. A restore needs --point: "
              + (newest == null ? "" : newest.name() + " or ")
              + cluster.foreignPoint());
    }
    if (!cluster.problem().isEmpty()) {
      lines.add("problem    " + cluster.problem());
    }
    return lines;
  }

  private List<String> topics(ClusterRow cluster, boolean wide) {
    List<String> lines = new ArrayList<>();
    if (!cluster.topics().isEmpty()) {
      lines.add("");
      lines.addAll(
          new Table<TopicRow>()
              .text("TOPIC", TopicRow::name)
              .number("ID", row -> String.valueOf(row.topicId()))
              .number("PARTITIONS", TopicRow::partitions)
              .text("DELETED AFTER", row -> TimeConverter.ended(row.lastPoint(), utc()))
              .render(cluster.topics(), wide));
    }
    int more = cluster.topicCount() - cluster.topics().size();
    if (more > 0) {
      lines.add(Text.count(more, "more topic") + "; select them with --prefix");
    }
    return lines;
  }
}
