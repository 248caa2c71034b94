package io.flotilla.cli.access;

import io.flotilla.cli.command.Action;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.settings.Logins;
import java.io.IOException;
import picocli.CommandLine.Parameters;

/** {@code flotilla logout SERVER}. */
@Examples(
    value = {"flotilla logout localhost:9105", "flotilla logout localhost:9105 -o json"},
    notes = {"The token stays valid. To make it invalid: flotilla user token --delete."},
    seeAlso = {"flotilla login"})
public final class LogoutCommand extends Action<LogoutCommand.Output> {

  /** The login that was removed. */
  record Output(String server, boolean forgotten) {}

  @Parameters(paramLabel = "HOST:PORT", description = "The server, as given to flotilla login.")
  String server = "";

  @Override
  protected ExitCode run(Printer printer) throws IOException {
    boolean forgotten = new Logins(printer.terminal().environment()).forget(server);
    printer.one(
        new Output(server, forgotten),
        (forgotten ? "logged out of " : "not logged in to ") + server);
    return ExitCode.DONE;
  }
}
