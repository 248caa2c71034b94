package io.flotilla.cli.access;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla user lock NAME}. */
@Examples(
    value = {"flotilla user lock billing", "flotilla user lock billing --undo"},
    notes = {
      "The user's calls are refused immediately, and its streams end within seconds. Its tokens",
      "and rules are kept."
    },
    seeAlso = {"flotilla user list", "flotilla user delete"})
final class UserLockCommand extends ClusterAction<UserLockCommand.Output> {

  /** Whether a user is locked out. */
  record Output(String name, boolean locked) {}

  @Parameters(paramLabel = "NAME", description = "The user, or external users such as 'oidc:*'.")
  String name = "";

  @Option(names = "--undo", description = "Unlocks the user.")
  boolean undo;

  @Override
  protected String intent() {
    return (undo ? "unlock" : "lock") + " user \"" + name + "\"";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    client.access().lockUser(name, !undo);
    if (!undo && name.contains(":") && !name.endsWith("*")) {
      printer.note(
          "note: this user is authenticated externally, so its name is not checked; it must"
              + " be exactly as flotilla login or the audit log show it");
    }
    printer.one(
        new Output(name, !undo),
        undo
            ? name + " is unlocked"
            : name + " is locked out. To unlock it: flotilla user lock " + name + " --undo");
    return ExitCode.DONE;
  }
}
