package io.flotilla.cli.access;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Quota;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla user alter WHO}. */
@Examples(
    value = {
      "flotilla user alter billing --publish-rate 10MB",
      "flotilla user alter '*' --read-rate 50MB --request-rate 1000",
      "flotilla user alter billing --add-role viewer --publish-rate none"
    },
    notes = {
      "A quota applies per user and per node. The user's own limit applies if it is set;",
      "otherwise the highest limit of its roles; otherwise the limit of '*'. Streams that exceed",
      "a rate are throttled. Other calls over the quota are refused with QUOTA, and can be",
      "retried."
    },
    seeAlso = {"flotilla user list", "flotilla acl allow"})
final class UserAlterCommand extends ClusterAction<UserAlterCommand.Output> {

  /** The user or role that was changed. */
  record Output(String name) {}

  @Parameters(
      paramLabel = "WHO",
      description = "A user; for quotas also role:NAME, or '*' for all users.")
  String who = "";

  @Option(
      names = "--add-role",
      paramLabel = "ROLE",
      description = "Gives the user this role. Can be repeated.")
  List<String> add = new ArrayList<>();

  @Option(
      names = "--remove-role",
      paramLabel = "ROLE",
      description = "Removes this role. Can be repeated.")
  List<String> remove = new ArrayList<>();

  @Option(
      names = "--publish-rate",
      paramLabel = "SIZE",
      converter = QuotaRow.Size.class,
      description =
          "Bytes per second that the user may publish, such as 10MB or 512KiB; none removes the"
              + " limit.")
  @Nullable Long publishRate;

  @Option(
      names = "--read-rate",
      paramLabel = "SIZE",
      converter = QuotaRow.Size.class,
      description = "Bytes per second that the user may read, or none.")
  @Nullable Long readRate;

  @Option(
      names = "--request-rate",
      paramLabel = "N",
      converter = QuotaRow.Count.class,
      description = "Calls per second that the user may make, or none. A stream counts once.")
  @Nullable Long requestRate;

  @Option(
      names = "--streams",
      paramLabel = "N",
      converter = QuotaRow.Count.class,
      description = "Streams that the user may have open, or none.")
  @Nullable Long streams;

  @Override
  protected String intent() {
    return "alter user \"" + who + "\"";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    Quota quota = new Quota(publishRate, readRate, requestRate, streams);
    boolean limits = !quota.equals(Quota.NONE);
    boolean roles = !add.isEmpty() || !remove.isEmpty();
    if (!limits && !roles) {
      throw cannot("no change was given", "flotilla user alter '" + who + "' --publish-rate 10MB");
    }
    if (limits) {
      client.access().changeQuota(who, quota);
    }
    if (roles) { // Last, as an administrator may remove its own role.
      client.access().changeRoles(who, add, remove);
    }
    printer.one(new Output(who), "altered " + who + ". To see it: flotilla user list");
    return ExitCode.DONE;
  }
}
