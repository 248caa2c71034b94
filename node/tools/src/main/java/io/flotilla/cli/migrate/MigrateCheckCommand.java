package io.flotilla.cli.migrate;

import io.flotilla.cli.command.Action;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.CliException;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Text;
import io.flotilla.migration.MigrationPlan;
import io.flotilla.migration.MigrationPlan.Finding;
import io.flotilla.migration.MigrationPlan.Level;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla migrate check FILE}. */
@Examples(
    value = {
      "flotilla migrate check kafka.txt",
      "flotilla migrate check kafka.txt --nodes 5 -o json"
    },
    notes = {
      "Exit code 1 if something does not fit. The manual has more: \"Moving over from Kafka\".",
      "Run these in order as a super user, with --bootstrap-server. Save all their output in FILE:",
      "  kafka-topics.sh --describe",
      "  kafka-configs.sh --describe --all --entity-type topics; also for brokers",
      "  kafka-configs.sh --describe --entity-type users; also for clients, for both, and for ips",
      "  kafka-acls.sh --list",
      "  kafka-consumer-groups.sh --describe --all-groups"
    },
    seeAlso = {"flotilla migrate prepare"})
final class MigrateCheckCommand extends Action<MigrateCheckCommand.Output> {
  private static final int SUBJECTS_SHOWN = 5;

  /** The verdict. */
  record Output(boolean fits, String read, List<Row> findings) {}

  /** A finding. Its level is STOP, MISFIT or ADVICE. */
  record Row(String level, String problem, String advice, List<String> subjects) {
    static Row of(Finding one) {
      return new Row(one.level().name(), one.problem(), one.advice(), one.subjects());
    }
  }

  @Parameters(paramLabel = "FILE", description = "What Kafka's tools print about the cluster.")
  Path file = Path.of("");

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description = "How many nodes Flotilla will have. Default: 3.")
  int nodes = 3;

  @Override
  protected ExitCode run(Printer printer) {
    if (nodes < 1) {
      throw CliException.usage(
          "cannot use --nodes " + nodes, "a cluster has at least one node", "use --nodes 3");
    }
    MigrationPlan plan = MigrateCommands.plan(file, nodes);
    boolean fits = MigrateCommands.count(plan, Level.ADVICE) == plan.findings().size();
    printer.one(
        new Output(fits, plan.read(), plan.findings().stream().map(Row::of).toList()),
        any -> text(plan, printer.wide()));
    return fits ? ExitCode.DONE : ExitCode.NO;
  }

  private List<String> text(MigrationPlan plan, boolean wide) {
    List<String> lines = new ArrayList<>();
    for (Finding finding : plan.findings()) {
      lines.add("%-7s %s".formatted(finding.level(), finding.problem()));
      int all = finding.subjects().size();
      int shown = wide ? all : Math.min(all, SUBJECTS_SHOWN);
      finding.subjects().subList(0, shown).forEach(subject -> lines.add("          " + subject));
      if (shown < all) {
        lines.add("          and " + (all - shown) + " more; -o wide shows all");
      }
      lines.add("        do: " + finding.advice());
      lines.add("");
    }
    lines.add("The file has " + plan.read() + ".");
    String next = "Next: start a cluster, and run flotilla migrate prepare " + file;
    if (MigrateCommands.count(plan, Level.STOP) > 0) {
      lines.add("The move cannot start. Fix each STOP, and check again.");
    } else if (MigrateCommands.count(plan, Level.MISFIT) > 0) {
      lines.add("Not all of that fits: decide on each MISFIT.");
      lines.add(next);
    } else {
      lines.add("All of that fits.");
      lines.add(next);
    }
    return lines.stream().map(Text::printable).toList();
  }
}
