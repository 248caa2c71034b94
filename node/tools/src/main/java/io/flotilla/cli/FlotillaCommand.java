package io.flotilla.cli;

import io.flotilla.cli.access.AccessCommands;
import io.flotilla.cli.access.LoginCommand;
import io.flotilla.cli.access.LogoutCommand;
import io.flotilla.cli.backup.BackupCommands;
import io.flotilla.cli.bench.BenchCommand;
import io.flotilla.cli.cluster.ClusterCommands;
import io.flotilla.cli.command.CommandTable;
import io.flotilla.cli.command.DurationConverter;
import io.flotilla.cli.command.HelpLayout;
import io.flotilla.cli.demo.DemoCommands;
import io.flotilla.cli.doctor.DoctorCommand;
import io.flotilla.cli.doctor.ExplainGroupCommand;
import io.flotilla.cli.group.GroupCommand;
import io.flotilla.cli.local.UpCommand;
import io.flotilla.cli.migrate.MigrateCommands;
import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.publish.PublishCommand;
import io.flotilla.cli.scheduled.ScheduledCommands;
import io.flotilla.cli.search.GetCommand;
import io.flotilla.cli.search.SearchCommand;
import io.flotilla.cli.subscribe.SubscribeCommand;
import io.flotilla.cli.top.TopCommand;
import io.flotilla.cli.topic.TopicCommand;
import io.flotilla.cli.transaction.TransactionCommands;
import io.flotilla.cli.verify.VerifyCommand;
import io.flotilla.cli.work.WorkCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;

/**
 * The table of all commands, and the parser built from it. Stateless. It uses lambdas, because
 * constructor references would load their classes as soon as the table is built.
 */
final class FlotillaCommand {

  /** It needs the parsers of all commands. */
  private static final String ABOUT_ALL = "completion";

  private FlotillaCommand() {}

  /**
   * Rewrites other spellings: {@code explain REASON} is {@code explain error REASON}, {@code
   * --version} is {@code version}, and options may precede the command.
   */
  static List<String> normalize(String... args) {
    List<String> words = new ArrayList<>(List.of(args));
    if (args.length > 0 && List.of("--version", "-version", "-V").contains(args[0])) {
      words.set(0, "version");
    }
    return table().normalize(words);
  }

  /** Builds the parser for these arguments. */
  static CommandLine parser(List<String> words, Terminal terminal) {
    boolean all = words.indexOf(ABOUT_ALL) == 0;
    CommandLine root = table().build(all ? CommandTable.EVERYTHING : words);
    root.getCommandSpec()
        .name("flotilla")
        .usageMessage()
        .description("The command line for Flotilla, a clustered event broker.");
    HelpLayout.apply(root, terminal);
    root.setCaseInsensitiveEnumValuesAllowed(true);
    root.setExpandAtFiles(false);
    root.registerConverter(Duration.class, new DurationConverter());
    return root;
  }

  private static CommandTable table() {
    return new CommandTable(
            List.of(
                "flotilla demo",
                "flotilla up --dev",
                "flotilla topic create orders --partitions 3"),
            List.of("flotilla help COMMAND"))
        .with(
            "demo",
            "Starts three nodes, publishes, kills a leader: no event is lost or duplicated.",
            () -> DemoCommands.table())
        .with("up", "Starts a cluster on this machine and keeps it running.", () -> new UpCommand())
        .with(
            "node",
            "Runs one node in this process, or drains, removes or replaces nodes.",
            () -> ClusterCommands.node())
        .with(
            "publish",
            "Publishes events: the lines of a file or of standard input, or one given by --value.",
            () -> new PublishCommand())
        .with(
            "scheduled",
            "Lists and cancels events that are published later.",
            () -> ScheduledCommands.table())
        .with(
            "subscribe",
            "Shows the events of a topic, first stored ones and then live ones, until Ctrl-C.",
            () -> new SubscribeCommand())
        .with(
            "work",
            "Runs a command for each event, with retries, and in order for each key.",
            () -> new WorkCommand())
        .with("get", "Shows one event with all its fields.", () -> new GetCommand())
        .with(
            "search",
            "Finds events by key, header, content or time, and reports what it has scanned.",
            () -> new SearchCommand())
        .with(
            "topic",
            "Creates, lists, describes, deletes and restores topics.",
            () -> TopicCommand.table())
        .with(
            "group",
            "Shows and changes consumer groups and work groups.",
            () -> GroupCommand.table())
        .with(
            "transaction",
            "Lists and aborts transactions that hold readers back.",
            () -> TransactionCommands.table())
        .with("cluster", "Inspects and manages the cluster.", () -> ClusterCommands.cluster())
        .with(
            "backup",
            "Backs the cluster up continuously, to S3 or a folder.",
            () -> BackupCommands.table())
        .with("migrate", "Checks and prepares a move from Kafka.", () -> MigrateCommands.table())
        .with(
            "operation",
            "Lists, watches and cancels restores, drains and other moves of replicas.",
            () -> ClusterCommands.operation())
        .with(
            "user",
            "Creates, lists, locks and deletes users, and creates their tokens.",
            () -> AccessCommands.user())
        .with("acl", "Manages access control rules (ACLs).", () -> AccessCommands.acl())
        .with(
            "login",
            "Saves a token for a server, for use by later commands.",
            () -> new LoginCommand())
        .with("logout", "Deletes a saved login.", () -> new LogoutCommand())
        .with(
            "certs",
            "Manages the certificates for encryption (TLS) and authentication.",
            () -> AccessCommands.certs())
        .with("security", "Shows how the nodes are secured.", () -> AccessCommands.security())
        .with(
            "top",
            "Shows the live activity of nodes, topics and consumer groups; q quits.",
            () -> new TopCommand())
        .with(
            "verify", "Compares all replicas of a topic, byte by byte.", () -> new VerifyCommand())
        .with(
            "doctor",
            "Finds problems in a cluster, and suggests how to fix them.",
            () -> new DoctorCommand())
        .with("bench", "Measures throughput and latency.", () -> BenchCommand.table())
        .with("help", "Shows the help of a command, as its --help does.", () -> new HelpCommand())
        .with(
            "explain",
            "Explains a consumer group or an error: what is wrong and what to do.",
            () -> explain())
        .with(
            "completion",
            "Writes a shell completion script for bash, zsh or fish.",
            () -> new CompletionCommand())
        .with(
            "version",
            "Shows the version of this program and of its Java runtime.",
            () -> new VersionCommand());
  }

  /** Without a subcommand, the argument is an error reason. */
  private static CommandTable explain() {
    return new CommandTable(
            List.of("flotilla explain group billing", "flotilla explain error DISK_FULL"),
            List.of("flotilla doctor --partition TOPIC-PARTITION"))
        .with(
            "group",
            "Checks whether a consumer group keeps up. If not, shows the cause and the fix.",
            () -> new ExplainGroupCommand())
        .with(
            "error",
            "Explains an error reason: why it happens and what to do.",
            () -> new ExplainErrorCommand())
        .defaultCommand("error");
  }
}
