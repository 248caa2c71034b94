package io.flotilla.cli.access;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.TypedName;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import java.io.IOException;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla user delete NAME}: asks for the name to be typed, or requires {@code --yes}. */
@Examples(
    value = {"flotilla user delete billing", "flotilla user delete billing --yes"},
    seeAlso = {"flotilla user lock"})
final class UserDeleteCommand extends ClusterAction<UserDeleteCommand.Output> {

  /** The user that was deleted. */
  record Output(String name) {}

  @Parameters(paramLabel = "NAME", description = "The user.")
  String name = "";

  @Option(
      names = {"-y", "--yes"},
      description = "Does not ask for confirmation. Required without a terminal.")
  boolean yes;

  @Override
  protected String intent() {
    return "delete user \"" + name + "\"";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws IOException {
    if (!yes) {
      TypedName sure = TypedName.of("user", name, "delete", "deleted");
      sure.requireTerminal(printer.terminal());
      sure.ask(printer.terminal());
    }
    client.access().deleteUser(name);
    printer.one(new Output(name), "deleted user " + name + " with its tokens and rules");
    return ExitCode.DONE;
  }
}
