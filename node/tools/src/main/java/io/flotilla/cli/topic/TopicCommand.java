package io.flotilla.cli.topic;

import io.flotilla.cli.backup.TopicRestoreCommand;
import io.flotilla.cli.command.CommandTable;
import java.util.List;

/** {@code flotilla topic}: the parent of its subcommands. */
public final class TopicCommand {

  private TopicCommand() {}

  public static CommandTable table() {
    return new CommandTable(
            List.of(
                "flotilla topic create orders --partitions 6",
                "flotilla topic alter orders --set retention.time=7d",
                "flotilla topic describe orders"),
            List.of("flotilla publish", "flotilla subscribe"))
        .with(
            "create",
            "Creates topics and waits until their partitions have leaders.",
            () -> new TopicCreateCommand())
        .with("list", "Lists topics by name.", () -> new TopicListCommand())
        .with(
            "describe",
            "Shows a topic: its partitions, their replicas, leaders and offsets.",
            () -> new TopicDescribeCommand())
        .with(
            "alter",
            "Changes settings of a topic without downtime, or adds partitions.",
            () -> new TopicAlterCommand())
        .with(
            "trim",
            "Permanently deletes the oldest events of a topic.",
            () -> new TopicTrimCommand())
        .with(
            "move-leader",
            "Transfers the leadership of a partition to another replica.",
            () -> new TopicMoveLeaderCommand())
        .with(
            "delete",
            "Permanently deletes topics and their events.",
            () -> new TopicDeleteCommand())
        .with(
            "restore",
            "Restores a topic from a backup, with its committed offsets.",
            () -> new TopicRestoreCommand());
  }
}
