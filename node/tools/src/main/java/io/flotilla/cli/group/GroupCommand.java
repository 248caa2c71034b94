package io.flotilla.cli.group;

import io.flotilla.cli.command.CommandTable;
import java.util.List;

/** {@code flotilla group}: the parent of its subcommands. */
public final class GroupCommand {

  private GroupCommand() {}

  public static CommandTable table() {
    return new CommandTable(
            List.of(
                "flotilla group list",
                "flotilla group describe billing",
                "flotilla group reset billing --topic orders --to earliest --dry-run"),
            List.of("flotilla subscribe", "flotilla topic"))
        .with(
            "list", "Lists consumer groups and work groups by name.", () -> new GroupListCommand())
        .with(
            "describe",
            "Shows a consumer group: its lag, its partitions and its members.",
            () -> new GroupDescribeCommand())
        .with(
            "jobs",
            "Lists the jobs of a work group that are running, or have failed, and why.",
            () -> new GroupJobsCommand())
        .with(
            "retry",
            "Tries failing events of a work group again now, with all of their attempts.",
            () -> new GroupRetryCommand())
        .with(
            "skip",
            "Gives failing events of a work group up, so that their keys go on.",
            () -> new GroupSkipCommand())
        .with(
            "redrive",
            "Sends the dead letters of a work group back to its workers.",
            () -> new GroupRedriveCommand())
        .with(
            "pause",
            "Gives the workers of a work group no more jobs, or resumes that.",
            () -> new GroupPauseCommand())
        .with(
            "reset",
            "Resets the offsets of a consumer group in a topic. The group must have no members.",
            () -> new GroupResetCommand())
        .with(
            "remove-member",
            "Removes a dead or stuck member, so that the others get its partitions.",
            () -> new GroupRemoveMemberCommand())
        .with(
            "delete",
            "Deletes a consumer group without members, or its committed offsets in one topic.",
            () -> new GroupDeleteCommand());
  }
}
