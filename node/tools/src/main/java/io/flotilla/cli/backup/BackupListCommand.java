package io.flotilla.cli.backup;

import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Table;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.proto.v1.BackupPoint;
import io.flotilla.proto.v1.ClusterBackup;
import io.flotilla.proto.v1.ListBackupsResponse;
import io.flotilla.proto.v1.SavedTopic;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla backup list [URL]}. */
@Examples(
    value = {"flotilla backup list", "flotilla backup list s3://acme/prod --prefix orders"},
    notes = {BucketReading.HELP},
    seeAlso = {"flotilla topic restore", "flotilla cluster restore"})
final class BackupListCommand extends BucketAction<ListBackupsResponse> {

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
  protected ExitCode run(FlotillaClient client, Printer printer) throws InterruptedException {
    ListBackupsResponse found =
        BucketReading.of(
            url,
            printer.terminal(),
            () -> client.admin().backups().list(url, prefix),
            (server, environment) -> server.listBackups(environment, url, prefix));
    printer.one(found, all -> text(all, printer.wide()));
    return ExitCode.DONE;
  }

  private List<String> text(ListBackupsResponse all, boolean wide) {
    List<String> lines = new ArrayList<>();
    lines.add(
        (all.getClustersList().isEmpty() ? "there is no backup at " : "url        ")
            + all.getUrl());
    for (ClusterBackup cluster : all.getClustersList()) {
      lines.add("");
      lines.addAll(head(cluster));
      lines.addAll(topics(cluster, wide));
    }
    return lines.stream().map(Text::printable).toList();
  }

  private List<String> head(ClusterBackup cluster) {
    List<String> lines = new ArrayList<>();
    lines.add("cluster    " + cluster.getClusterId() + (cluster.getOwn() ? " (this cluster)" : ""));
    BackupPoint newest = cluster.hasNewest() ? cluster.getNewest() : null;
    lines.add(
        "points     "
            + Text.count(cluster.getPointCount())
            + (newest == null
                ? ""
                : ", from "
                    + BackupText.end(cluster.getOldestUnixMs(), utc())
                    + " to "
                    + BackupText.end(newest, utc())));
    if (newest != null && !newest.getWhole()) {
      lines.add("last whole " + BackupText.end(cluster.getWholeUnixMs(), utc()));
    }
    if (!cluster.getForeignPoint().isEmpty()) {
      lines.add(
          "two copies of this cluster have written. A restore needs --point: "
              + (newest == null ? "" : newest.getName() + " or ")
              + cluster.getForeignPoint());
    }
    if (!cluster.getProblem().isEmpty()) {
      lines.add("problem    " + cluster.getProblem());
    }
    return lines;
  }

  private List<String> topics(ClusterBackup cluster, boolean wide) {
    List<String> lines = new ArrayList<>();
    lines.addAll(
        new Table<SavedTopic>()
            .text("TOPIC", SavedTopic::getName)
            .number("ID", row -> String.valueOf(row.getTopicId()))
            .number("PARTITIONS", SavedTopic::getPartitionCount)
            .text("DELETED AFTER", row -> BackupText.end(row.getLastPointUnixMs(), utc()))
            .section(cluster.getTopicsList(), wide));
    int more = cluster.getTopicCount() - cluster.getTopicsList().size();
    if (more > 0) {
      lines.add(Text.count(more, "more topic") + "; select them with --prefix");
    }
    return lines;
  }
}
