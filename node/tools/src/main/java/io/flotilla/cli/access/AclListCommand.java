package io.flotilla.cli.access;

import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.WatchableAction;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Table;
import io.flotilla.client.FlotillaClient;
import java.util.List;
import picocli.CommandLine.Parameters;

/** {@code flotilla acl list [WHO]}. */
@Examples(
    value = {"flotilla acl list", "flotilla acl list billing"},
    notes = {
      "Anything that no rule allows is denied. The role admin may do everything, and the role",
      "viewer may describe everything. Neither needs rules."
    },
    seeAlso = {"flotilla acl check", "flotilla user list"})
final class AclListCommand extends WatchableAction<List<RuleAction.Row>> {

  @Parameters(
      paramLabel = "WHO",
      arity = "0..1",
      description = "Only the rules of this user, role:NAME, or '*'.")
  String who = "";

  @Override
  protected String intent() {
    return "list rules";
  }

  @Override
  protected void queryAndPrint(FlotillaClient client, Printer printer) {
    List<RuleAction.Row> rows =
        client.access().listUsers().stream()
            .filter(user -> who.isEmpty() || user.name().equals(who))
            .flatMap(
                user -> user.rules().stream().map(rule -> RuleAction.Row.of(user.name(), rule)))
            .toList();
    Table<RuleAction.Row> table =
        new Table<RuleAction.Row>()
            .text("WHO", RuleAction.Row::who)
            .text("RULE", RuleAction.Row::effect)
            .text("OPERATION", RuleAction.Row::operation)
            .text("RESOURCE", RuleAction.Row::resource);
    printer.list(rows, table, "no rules. Next: flotilla acl allow USER publish TOPIC");
  }
}
