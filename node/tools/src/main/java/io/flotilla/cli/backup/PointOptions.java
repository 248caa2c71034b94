package io.flotilla.cli.backup;

import io.flotilla.cli.error.CliException;
import io.flotilla.proto.v1.BackupSource;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select a point at a URL. Filled by the parser, then only read. */
final class PointOptions {

  @Option(
      names = "--at",
      paramLabel = "TIME",
      converter = TimeConverter.class,
      description = "Takes the last point that ended by this time: " + TimeConverter.FORMS + ".")
  @Nullable Instant at;

  @Option(
      names = "--point",
      paramLabel = "NAME",
      description = "Takes this point. Required if two copies of a cluster have written.")
  String point = "";

  @Option(
      names = "--cluster-id",
      paramLabel = "ID",
      description = "The cluster that wrote the backup, if the URL has several.")
  String clusterId = "";

  BackupSource source(String url) {
    if (at != null && !point.isEmpty()) {
      throw CliException.usage(
          "cannot use both --at and --point", "each selects a point", "leave one out");
    }
    return BackupSource.newBuilder()
        .setUrl(url)
        .setClusterId(clusterId)
        .setAtUnixMs(TimeConverter.unixMs(at))
        .setPoint(point)
        .build();
  }
}
