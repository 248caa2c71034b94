package io.flotilla.cli.group;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import io.flotilla.text.DisplayFormat;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla group pause GROUP [--resume]}. Nothing is lost, so it does not ask. */
@Examples(
    value = {"flotilla group pause mailer", "flotilla group pause mailer --resume"},
    seeAlso = {"flotilla group jobs", "flotilla group reset"})
final class GroupPauseCommand extends ClusterAction<GroupPauseCommand.Output> {
  /** The group's state afterwards. */
  record Output(String group, boolean paused) {}

  @Parameters(paramLabel = "GROUP", description = "The work group.")
  String name = "";

  @Option(names = "--resume", description = "Ends the pause.")
  boolean resume;

  @Override
  protected String group() {
    return name;
  }

  @Override
  protected String intent() {
    return (resume ? "resume" : "pause") + " work group \"" + name + "\"";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    if (resume) {
      client.admin().workGroups().resume(name);
    } else {
      client.admin().workGroups().pause(name);
    }
    String undo = "flotilla group pause " + DisplayFormat.shellWord(name) + " --resume";
    String text =
        resume
            ? "resumed " + name + "."
            : "paused " + name + "; running jobs go on. To undo it: " + undo;
    printer.one(new Output(name, !resume), text);
    return ExitCode.DONE;
  }
}
