package io.flotilla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cli.command.Action;
import io.flotilla.cli.command.CommandTable;
import io.flotilla.cli.command.HelpLayout;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Terminal;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

/** Checks every command against the rules that apply to all commands. */
final class AllCommandsTest {

  private static final int COLUMNS_MAX = 100;

  static Stream<CommandLine> all() {
    List<CommandLine> found = new ArrayList<>();
    collect(FlotillaCommand.parser(CommandTable.EVERYTHING, Terminal.system()), found);
    return found.stream();
  }

  static Stream<CommandLine> actions() {
    return all().filter(command -> command.getSubcommands().isEmpty());
  }

  private static void collect(CommandLine command, List<CommandLine> found) {
    found.add(command);
    command.getSubcommands().values().forEach(each -> collect(each, found));
  }

  @Test
  void theCommandsOfTheFirstReleaseExist() {
    assertThat(all().map(command -> command.getCommandSpec().qualifiedName()))
        .contains(
            "flotilla demo",
            "flotilla up",
            "flotilla node",
            "flotilla publish",
            "flotilla subscribe",
            "flotilla topic create",
            "flotilla topic list",
            "flotilla topic describe",
            "flotilla topic alter",
            "flotilla topic trim",
            "flotilla topic delete",
            "flotilla topic move-leader",
            "flotilla group list",
            "flotilla group describe",
            "flotilla group reset",
            "flotilla group remove-member",
            "flotilla group delete",
            "flotilla cluster describe",
            "flotilla cluster health",
            "flotilla cluster recover",
            "flotilla verify",
            "flotilla doctor",
            "flotilla bench publish",
            "flotilla bench subscribe",
            "flotilla bench latency",
            "flotilla bench end-to-end",
            "flotilla get",
            "flotilla search",
            "flotilla top",
            "flotilla explain error",
            "flotilla explain group",
            "flotilla completion",
            "flotilla version",
            "flotilla help");
  }

  @ParameterizedTest
  @MethodSource("all")
  void helpHasASentenceExamplesExitCodesAndFits(CommandLine command) {
    String name = command.getCommandSpec().qualifiedName();
    List<String> words = new ArrayList<>(List.of(name.split(" ")));
    words.remove(0);
    words.add("--help");
    CommandLineRun help = CommandLineRun.of(words.toArray(String[]::new));

    assertThat(help.exitCode()).isZero();
    assertThat(help.err()).isEmpty();
    assertThat(help.out().lines().findFirst().orElse("")).endsWith(".").hasSizeGreaterThan(10);
    assertThat(help.out()).contains("Usage: " + name, "Examples:", "Exit codes:", "See also:");
    assertThat(help.out().indexOf("Examples:"))
        .as("examples come before the flags")
        .isLessThan(help.out().indexOf("  -h, --help"));
    for (ExitCode code : ExitCode.values()) {
      assertThat(help.out()).contains(code.meaning());
    }
    assertThat(help.out().lines()).allMatch(line -> line.length() <= COLUMNS_MAX);
  }

  @ParameterizedTest
  @MethodSource("all")
  void thereAreTwoOrThreeExamplesThatParse(CommandLine command) {
    List<String> examples = HelpLayout.examplesOf(command);
    assertThat(examples).as(command.getCommandSpec().qualifiedName()).hasSizeBetween(2, 3);
    for (String example : examples) {
      List<String> words = FlotillaCommand.normalize(Words.of(example));
      CommandLine parser = FlotillaCommand.parser(words, Terminal.system());
      assertThat(parser.parseArgs(words.toArray(String[]::new)).subcommand())
          .as(example)
          .isNotNull();
    }
  }

  @ParameterizedTest
  @MethodSource("actions")
  void outputCanBeChosen(CommandLine command) {
    assertThat(command.getCommandSpec().findOption("--output")).isNotNull();
    assertThat(command.getCommandSpec().findOption("-o")).isNotNull();

    Object user = command.getCommandSpec().userObject();
    assertThat(user).isInstanceOf(Action.class);
  }
}
