package io.flotilla.cli.access;

import io.flotilla.cli.command.CommandTable;
import java.util.List;

/** {@code flotilla acl}: the parent of its subcommands. */
public final class AclCommand {

  private AclCommand() {}

  public static CommandTable table() {
    return new CommandTable(
            List.of(
                "flotilla acl allow billing subscribe 'orders-*'",
                "flotilla acl check billing subscribe payroll"),
            List.of("flotilla user create"))
        .with(
            "allow",
            "Allows a user, a role or everybody something, or takes that back.",
            () -> new AclAllowCommand())
        .with(
            "deny",
            "Denies something, whatever else is allowed, or takes that back.",
            () -> new AclDenyCommand())
        .with("list", "Lists what is allowed and denied, and to whom.", () -> new AclListCommand())
        .with(
            "check",
            "Says whether a user may do something, and which rule decides.",
            () -> new AclCheckCommand());
  }
}
