package io.flotilla.cli;

import io.flotilla.cli.command.Action;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import java.util.Locale;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code flotilla completion SHELL}: prints a shell completion script for commands, options, and
 * the names of topics and groups. Bash and zsh use picocli's script. Zsh runs it through
 * bashcompinit.
 */
@Examples(
    value = {
      "flotilla completion bash",
      "flotilla completion zsh",
      "flotilla completion fish -o json"
    },
    seeAlso = {"flotilla help"})
final class CompletionCommand extends Action<CompletionCommand.Output> {

  /** The supported shells. */
  enum Shell {
    // In bash 3.2, "source <(...)" reads nothing.
    BASH("eval \"$(flotilla completion bash)\"", "~/.bashrc"),
    ZSH("source <(flotilla completion zsh)", "~/.zshrc, after compinit"),
    FISH("flotilla completion fish | source", "~/.config/fish/config.fish");

    private final String line;
    private final String file;

    Shell(String line, String file) {
      this.line = line;
      this.file = file;
    }

    /** The name as it is typed, and as completion and errors show it. */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** A script for a shell. */
  record Output(String shell, String use, String script) {}

  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(paramLabel = "SHELL", description = "bash, zsh or fish.")
  Shell shell = Shell.BASH;

  @Override
  protected boolean outputByEnvironment() {
    return false; // The output is for a shell.
  }

  @Override
  protected ExitCode run(Printer printer) {
    CommandLine root = spec.root().commandLine();
    String script =
        switch (shell) {
          case BASH, ZSH -> AutoComplete.bash("flotilla", root) + NameCompletion.BASH;
          case FISH -> FishCompletion.script(root) + NameCompletion.FISH;
        };
    String use = "put this line into " + shell.file + ": " + shell.line;
    printer.one(new Output(shell.toString(), use, script), "# " + use, script.stripTrailing());
    return ExitCode.DONE;
  }
}
