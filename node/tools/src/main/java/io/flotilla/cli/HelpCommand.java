package io.flotilla.cli;

import io.flotilla.cli.command.Action;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.HelpLayout;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code flotilla help [COMMAND...]}. */
@Examples(
    value = {
      "flotilla help publish",
      "flotilla help topic create",
      "flotilla help publish -o json"
    },
    seeAlso = {"flotilla --help"})
final class HelpCommand extends Action<HelpCommand.Output> {

  record Output(
      String command,
      String summary,
      List<String> examples,
      List<String> subcommands,
      String text) {}

  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(
      paramLabel = "COMMAND",
      description = "The command, such as topic create.",
      arity = "0..*")
  List<String> words = List.of();

  @Override
  protected ExitCode run(Printer printer) {
    CommandLine command = named(spec.root().commandLine(), words);
    Ansi ansi = printer.terminal().colours() ? Ansi.ON : Ansi.OFF;
    Output reply =
        new Output(
            command.getCommandSpec().qualifiedName(),
            String.join(" ", command.getCommandSpec().usageMessage().description()),
            HelpLayout.examplesOf(command),
            List.copyOf(command.getSubcommands().keySet()),
            command.getUsageMessage(printer.format().structured() ? Ansi.OFF : ansi));
    printer.one(reply, reply.text().stripTrailing());
    return ExitCode.DONE;
  }

  /** The command that these words name. */
  private static CommandLine named(CommandLine root, List<String> words) {
    CommandLine command = root;
    for (String word : words) {
      CommandLine next = command.getSubcommands().get(word);
      if (next == null) {
        String help = command.getCommandSpec().qualifiedName() + " --help";
        throw UsageErrors.unknownCommand(command, word, help);
      }
      command = next;
    }
    return command;
  }
}
