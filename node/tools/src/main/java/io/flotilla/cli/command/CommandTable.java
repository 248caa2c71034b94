package io.flotilla.cli.command;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * A group of commands, with the name, summary and factory of each. The parser is built only for the
 * command that was typed. Reading the annotations of all commands would take longer than most
 * commands run. Immutable once it is filled.
 */
public final class CommandTable {

  /** Arguments that make {@link #build} build all commands, for completion and tests. */
  public static final List<String> EVERYTHING = List.of("*");

  private static final List<String> HELP = List.of("-h", "--help");

  /** Options of {@link OutputOptions} and {@link ServerOptions} whose value is the next word. */
  private static final List<String> WITH_VALUE =
      List.of("-s", "--server", "--timeout", "-o", "--output");

  /** A command, or a nested group. */
  private record Entry(String name, String sentence, Supplier<Object> maker) {}

  private final List<String> examples;
  private final List<String> seeAlso;
  private final List<Entry> entries = new ArrayList<>();
  private @Nullable String defaultCommand;

  public CommandTable(List<String> examples, List<String> seeAlso) {
    this.examples = examples;
    this.seeAlso = seeAlso;
  }

  /** Adds a command or a group. The factory creates either. */
  public CommandTable with(String command, String does, Supplier<Object> maker) {
    entries.add(new Entry(command, does, maker));
    return this;
  }

  /** Sets the default command, used when the argument after the group's name is not a command. */
  public CommandTable defaultCommand(String command) {
    defaultCommand = command;
    return this;
  }

  /** The arguments with default commands inserted, and with options moved behind the command. */
  public List<String> normalize(List<String> words) {
    int at = 0;
    while (at < words.size() && words.get(at).startsWith("-")) {
      at += WITH_VALUE.contains(words.get(at)) ? 2 : 1;
    }
    String name = at < words.size() ? words.get(at) : "";
    Entry named =
        entries.stream().filter(entry -> entry.name().equals(name)).findFirst().orElse(null);
    List<String> all = new ArrayList<>(words);
    if (named != null) {
      all.remove(at);
      if (named.maker().get() instanceof CommandTable group) {
        all = group.normalize(all);
      }
      all.add(0, name);
    } else if (defaultCommand == null && at < words.size() && WITH_VALUE.contains(words.get(0))) {
      all.add(0, all.remove(at)); // The error then names the unknown command.
    } else if (defaultCommand != null && (words.isEmpty() || !HELP.contains(words.get(0)))) {
      all.add(0, defaultCommand);
    }
    return all;
  }

  List<String> examples() {
    return examples;
  }

  List<String> seeAlso() {
    return seeAlso;
  }

  /** Builds the parser for these arguments. Commands that they do not name are only stubs. */
  public CommandLine build(List<String> words) {
    CommandSpec spec = CommandSpec.wrapWithoutInspection(this);
    spec.addOption(
        OptionSpec.builder("-h", "--help").usageHelp(true).description("Shows this help.").build());
    CommandLine group = new CommandLine(spec);
    boolean all = words.equals(EVERYTHING);
    for (Entry entry : entries) {
      boolean named = words.contains(entry.name()); // Also as an argument of "help".
      group.addSubcommand(entry.name(), all || named ? full(entry, words) : stub(entry));
    }
    return group;
  }

  private static CommandLine full(Entry entry, List<String> words) {
    Object made = entry.maker().get();
    CommandLine command;
    if (made instanceof CommandTable group) {
      command = group.build(words);
    } else {
      command = new CommandLine(made);
    }
    command.getCommandSpec().name(entry.name()).usageMessage().description(entry.sentence());
    return command;
  }

  private static CommandLine stub(Entry entry) {
    CommandSpec spec = CommandSpec.create().name(entry.name());
    spec.usageMessage().description(entry.sentence());
    return new CommandLine(spec);
  }
}
