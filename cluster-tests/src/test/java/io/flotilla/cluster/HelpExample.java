package io.flotilla.cluster;

import com.google.common.base.Suppliers;
import com.google.common.collect.Streams;
import io.flotilla.cluster.harness.Deployment;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** An example from a help text: its arguments as a shell would pass them, and its kind. */
record HelpExample(String text) {
  /** How an example is run. */
  enum Kind {
    /** It exits by itself and needs at most a cluster. */
    RESPONSES,
    /** It prints output until it is stopped. */
    GOES_ON,
    /** It runs a cluster or a node until it is stopped. */
    NODES,
    /** It is about users, rules and logins, so it needs a cluster that has them. */
    SECURED,
    /** It works on a node's data folder. */
    FOLDER,
    /** It is about backups. The module node runs it, in BackupCommandsTest. */
    BACKUP,
    /** It needs the description of a Kafka cluster. MigrateCommandsTest has one. */
    MIGRATION,
    /** It starts a cluster of its own, kills a leader, and ends. */
    THROW_AWAY
  }

  private static final Pattern WORD = Pattern.compile("'([^']*)'|\"([^\"]*)\"|([^\\s'\"]+)");
  private static final Pattern ECHO = Pattern.compile("echo '([^']*)' \\| (.*)");
  private static final String PROGRAM = "flotilla ";

  /** Options that shorten a benchmark. The rest of the example is unchanged. */
  private static final Map<String, Map<String, String>> SHORT =
      Map.of(
          "bench publish", Map.of("--warm-up", "100ms", "--duration", "500ms"),
          "bench latency", Map.of("--warm-up", "100ms", "--duration", "500ms"),
          "bench end-to-end", Map.of("--warm-up", "100ms", "--duration", "500ms"),
          "bench subscribe", Map.of("--rounds", "1"));

  private static final Supplier<List<HelpExample>> ALL =
      Suppliers.memoize(() -> below("help").distinct().toList());

  /** The examples of all commands, each once. */
  static List<HelpExample> all() {
    return ALL.get();
  }

  /** The examples of the command that this help command names, and of its subcommands. */
  private static Stream<HelpExample> below(String help) {
    JsonNode command = JsonMapper.shared().readTree(Deployment.done("", help + " -o json"));
    return Stream.concat(
        texts(command.get("examples")).map(HelpExample::new),
        texts(command.get("subcommands")).flatMap(name -> below(help + " " + name)));
  }

  private static Stream<String> texts(JsonNode array) {
    return Streams.stream(array).map(JsonNode::asString);
  }

  Kind kind() {
    List<String> words = words();
    if (text.matches("flotilla (node (export|reset)|cluster clone) .*")) {
      return Kind.FOLDER;
    }
    if (text.matches(
        "flotilla (backup|topic res(tore|ume-retention)|cluster (restore|promote)).*")) {
      return Kind.BACKUP;
    }
    return switch (words.get(0)) {
      case "up", "node" ->
          words.contains("token") || words.contains("tokens") ? Kind.SECURED : Kind.NODES;
      case "operation" -> words.contains("drain-4") ? Kind.NODES : Kind.RESPONSES;
      case "certs", "security", "user", "acl", "login", "logout" -> Kind.SECURED;
      case "migrate" -> Kind.MIGRATION;
      case "demo" -> Kind.THROW_AWAY;
      case "subscribe", "work", "top" -> ends(words) ? Kind.RESPONSES : Kind.GOES_ON;
      default -> words.contains("--watch") ? Kind.GOES_ON : Kind.RESPONSES;
    };
  }

  /** Sort order of examples that change nodes: a drain starts before it is watched. */
  static int turn(String example) {
    if (example.matches(".*drain[ -]4")) {
      return 0;
    }
    if (example.contains("replace")) {
      return 3;
    }
    return example.matches(".*remove (4 5|--above).*") ? 2 : 1;
  }

  private static boolean ends(List<String> words) {
    return words.contains("--max") || words.stream().anyMatch(word -> word.startsWith("--until-"));
  }

  /** The words of the command, after any pipe and variable assignments. */
  List<String> words() {
    Matcher echo = ECHO.matcher(text);
    String command = echo.matches() ? echo.group(2) : text;
    return WORD.matcher(command.substring(command.indexOf(PROGRAM) + PROGRAM.length()))
        .results()
        .map(HelpExample::text)
        .toList();
  }

  private static String text(MatchResult word) {
    for (int group = 1; group <= word.groupCount(); group++) {
      if (word.group(group) != null) {
        return word.group(group);
      }
    }
    throw new IllegalArgumentException("no word: " + word.group());
  }

  /** Which of these words its command starts with. */
  String first(List<String> beginnings) {
    String command = String.join(" ", words());
    return beginnings.stream().filter(command::startsWith).findFirst().orElseThrow();
  }

  /** The input that it pipes into the command, or else the given default. */
  String inputOr(String typed) {
    Matcher echo = ECHO.matcher(text);
    return echo.matches() ? echo.group(1) + "\n" : typed;
  }

  /** A copy with some of its text replaced. */
  HelpExample with(String printed, String real) {
    return new HelpExample(text.replace(printed, real));
  }

  /** Shortens a benchmark to one second. Other examples are unchanged. */
  HelpExample shortened() {
    List<String> words = words();
    String command = String.join(" ", words.subList(0, Math.min(2, words.size())));
    String shorter = text;
    for (Map.Entry<String, String> option : SHORT.getOrDefault(command, Map.of()).entrySet()) {
      String wanted = option.getKey() + " " + option.getValue();
      Matcher printed = Pattern.compile(option.getKey() + " \\S+").matcher(shorter);
      shorter = printed.find() ? printed.replaceFirst(wanted) : shorter + " " + wanted;
    }
    return new HelpExample(shorter);
  }
}
