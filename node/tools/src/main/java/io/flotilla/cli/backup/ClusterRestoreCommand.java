package io.flotilla.cli.backup;

import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.error.Failures;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.Restore;
import io.flotilla.proto.v1.RestoreClusterRequest;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla cluster restore URL}. */
@Examples(
    value = {
      "flotilla cluster restore s3://acme/prod --dry-run",
      "flotilla cluster restore s3://acme/prod",
      "flotilla cluster restore s3://acme/prod --follow"
    },
    notes = {
      "It restores topics, settings, committed offsets, users and rules. This cluster must have no",
      "topics, and may have any number of nodes. Each topic opens when it is complete, with its",
      "retention paused. Ctrl-C ends the command, not the restore."
    },
    seeAlso = {"flotilla backup list", "flotilla cluster promote", "flotilla operation watch"})
public final class ClusterRestoreCommand extends BucketAction<Restore> {

  @Parameters(paramLabel = "URL", converter = UrlConverter.class, description = UrlConverter.FORMS)
  String url = "";

  @Option(
      names = "--follow",
      description =
          "Makes this cluster a standby, which imports each new point until it is promoted."
              + " The command returns after the first point.")
  boolean follow;

  @Option(
      names = "--users-at",
      paramLabel = "TIME",
      converter = TimeConverter.class,
      description =
          "Takes users and rules from this time. Default: from the newest point,"
              + " so that revoked tokens stay revoked.")
  @Nullable Instant usersAt;

  @Mixin PointOptions point = new PointOptions();

  @Mixin RestoreOptions how = new RestoreOptions();

  @Override
  protected String intent() {
    return "restore the cluster";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws InterruptedException {
    var wanted =
        RestoreClusterRequest.newBuilder()
            .setSource(point.source(url))
            .setFollow(follow)
            .setUsersAtUnixMs(TimeConverter.unixMs(usersAt))
            .setPartial(how.partial)
            .setValidateOnly(how.dryRun)
            .build();
    Restore begun;
    try {
      begun = client.admin().backups().restoreCluster(wanted, timeout());
    } catch (FlotillaClientException e) {
      if (e.reason() != ErrorReason.ERROR_REASON_TOPIC_EXISTS) {
        throw e;
      }
      throw Failures.advised(
          e.reason(),
          "cannot " + intent() + ": " + e.getMessage(),
          "only a cluster without topics can be restored",
          "use new nodes, or restore single topics: flotilla topic restore NAME --from URL");
    }
    return how.finish(begun, client.admin(), printer, utc());
  }
}
