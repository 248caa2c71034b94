package io.flotilla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.house.ReferencePage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/**
 * {@code docs/reference/commands.md} is generated from the help of all commands. Parts that many
 * commands share appear there once.
 */
final class CommandsReferenceTest {

  private static final List<String> COMMON = List.of("Connection", "Every command", "Exit codes");

  @Test
  void theReferenceSaysWhatTheHelpSays() throws IOException {
    List<CommandLine> actions = AllCommandsTest.actions().toList();
    StringBuilder commands = new StringBuilder();
    for (CommandLine action : actions) {
      String name = action.getCommandSpec().qualifiedName();
      String help = help(name);
      for (String common : COMMON) {
        help = section(common).matcher(help).replaceFirst("");
      }
      help = help.replaceFirst("\nOptions:\n(?=\n|\\z)", "");
      int end = help.indexOf("\n\n");
      commands
          .append("\n## ")
          .append(name)
          .append("\n\n")
          .append(help, 0, end)
          .append("\n\n```\n")
          .append(help.substring(end).strip())
          .append("\n```\n");
    }
    assertThat(actions).hasSizeGreaterThan(30);
    ReferencePage.check("docs/reference/commands.md", "Commands", getClass(), common() + commands);
  }

  /** The shared sections, taken from a command that has all of them. */
  private static String common() {
    String help = help("flotilla topic create");
    List<String> sections = new ArrayList<>();
    for (String common : COMMON) {
      Matcher section = section(common).matcher(help);
      assertThat(section.find()).as(common).isTrue();
      sections.add(section.group().strip());
    }
    return """
        In a clone of the repository `./flotilla` runs these commands, in a container `flotilla`.
        `flotilla COMMAND --help` shows the same texts.

        Options of the commands that call a cluster, options of every command, and exit codes:

        ```
        """
        + String.join("\n\n", sections)
        + "\n```\n";
  }

  /** A heading and the indented lines below it. */
  private static Pattern section(String heading) {
    return Pattern.compile("\n" + heading + ":\n(?: +.*\n)+");
  }

  private static String help(String name) {
    List<String> words = new ArrayList<>(List.of(name.split(" ")));
    words.remove(0);
    words.add("--help");
    CommandLineRun run = CommandLineRun.of(words.toArray(String[]::new));
    assertThat(run.exitCode()).as(name).isZero();
    return run.out();
  }
}
