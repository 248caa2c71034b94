package io.flotilla.cli.group;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupMemberDescription;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla group remove-member NAME MEMBER}. Nothing is lost, so it does not ask. */
@Examples(
    value = {
      "flotilla group remove-member billing worker-1 --dry-run",
      "flotilla group remove-member billing worker-1"
    },
    seeAlso = {"flotilla group describe", "flotilla explain group"})
final class GroupRemoveMemberCommand extends ClusterAction<GroupRemoveMemberCommand.Removal> {
  /** The member that was removed, or would be. */
  record Removal(
      String group, String member, String host, List<String> partitions, boolean removed) {}

  @Parameters(index = "0", paramLabel = "NAME", description = "The consumer group.")
  String name = "";

  @Parameters(
      index = "1",
      paramLabel = "MEMBER",
      description =
          "The member's id or instance id. Its uncommitted events are processed again."
              + " A member that still polls joins again.")
  String member = "";

  @Option(names = "--dry-run", description = "Shows the member, and exits with 3.")
  boolean dryRun;

  @Override
  protected String group() {
    return name;
  }

  @Override
  protected String intent() {
    return "remove a member of consumer group \"" + name + "\"";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    GroupMemberDescription found = client.admin().removeGroupMember(name, member, dryRun);
    List<String> partitions = found.partitions().stream().map(Object::toString).toList();
    printer.one(
        new Removal(name, found.memberId(), found.host(), partitions, !dryRun),
        GroupRemoveMemberCommand::text);
    return dryRun ? ExitCode.WOULD_CHANGE : ExitCode.DONE;
  }

  private static List<String> text(Removal one) {
    String what =
        "member %s at %s".formatted(Text.printable(one.member()), one.host())
            + (one.partitions().isEmpty()
                ? ""
                : " (" + Text.count(one.partitions().size(), "partition") + ")");
    return List.of(
        one.removed()
            ? "removed " + what + ". Next: flotilla group describe " + one.group()
            : "would remove " + what + ". Nothing changed.");
  }
}
