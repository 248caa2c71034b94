package io.flotilla.cli.access;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla user token NAME}. */
@Examples(
    value = {"flotilla user token billing", "flotilla user token billing --delete 0123456789"},
    notes = {
      "A user may have two tokens. To rotate a token without downtime: create a new one, give it",
      "to the programs, then delete the old one."
    },
    seeAlso = {"flotilla user list"})
final class UserTokenCommand extends ClusterAction<UserTokenCommand.Output> {

  /** The change to a user's tokens. */
  record Output(String name, @Nullable String token, @Nullable String deleted) {}

  @Parameters(paramLabel = "NAME", description = "The user.")
  String name = "";

  @Option(
      names = "--delete",
      paramLabel = "ID",
      description = "Deletes this token instead. flotilla user list shows the ids.")
  @Nullable String delete;

  @Override
  protected String intent() {
    return (delete == null ? "make a token for" : "delete a token of") + " user \"" + name + "\"";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    if (delete == null) {
      String token = client.access().createToken(name);
      printer.one(
          new Output(name, token, null), "a new token of " + name + ", shown only once:", token);
    } else {
      client.access().deleteToken(name, delete);
      printer.one(
          new Output(name, null, delete),
          "token " + delete + " of " + name + " is no longer valid");
    }
    return ExitCode.DONE;
  }
}
