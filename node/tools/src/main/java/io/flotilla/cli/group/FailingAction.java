package io.flotilla.cli.group;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.output.Text;
import io.flotilla.client.Admin;
import io.flotilla.client.FlotillaClient;
import io.flotilla.proto.types.v1.PartitionOffset;
import io.flotilla.proto.v1.JobSelection;
import io.flotilla.text.DisplayFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** What {@code group retry} and {@code group skip} share: the selection, and the report. */
abstract class FailingAction extends ClusterAction<FailingAction.Output> {

  private static final Pattern EVENT = Pattern.compile("(\\d{1,9})@(\\d{1,18})");

  /** How many failing events were changed. */
  record Output(String group, long changed, long unchanged) {}

  @Parameters(index = "0", paramLabel = "GROUP", description = "The work group.")
  String name = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "TOPIC",
      description = "The topic of the events. With --all-parked the default is all topics.")
  String topic = "";

  @Parameters(
      index = "2..*",
      paramLabel = "EVENT",
      description =
          "Up to 1,000 events, as PARTITION@OFFSET. Exit code 1 if a worker has one of them now,"
              + " or if one is not failing.")
  List<String> events = new ArrayList<>();

  @Option(names = "--all-parked", description = "All parked events, instead of named ones.")
  boolean allParked;

  @Option(
      names = "--end-lease",
      description =
          "Also takes named events from the workers that have them now. Those may go on running"
              + " them for a while.")
  boolean endLease;

  private final String verb;
  private final String done;

  /**
   * @param done the past tense of the verb
   */
  FailingAction(String verb, String done) {
    this.verb = verb;
    this.done = done;
  }

  /** Returns how many events it has changed. */
  abstract long change(Admin admin, JobSelection selection, Terminal terminal) throws IOException;

  boolean allFailing() {
    return false;
  }

  private String kind() {
    return allFailing() ? "failing" : "parked";
  }

  @Override
  protected final String group() {
    return name;
  }

  @Override
  protected final String topic() {
    return topic;
  }

  @Override
  protected final String intent() {
    return verb + " events of group \"" + name + "\"";
  }

  @Override
  protected final ExitCode run(FlotillaClient client, Printer printer) throws IOException {
    boolean all = allParked || allFailing();
    if (all != events.isEmpty()) {
      throw cannot(
          all ? "--all-" + kind() + " takes no events" : "no event was given",
          "give a topic and events, such as orders 2@17, or --all-parked");
    }
    JobSelection selection =
        JobSelection.newBuilder()
            .setTopic(topic)
            .setAllParked(all)
            .setAndFailing(allFailing())
            .setEndLeases(endLease)
            .addAllEvents(events.stream().map(this::at).distinct().toList())
            .build();
    long changed = change(client.admin(), selection, printer.terminal());
    long unchanged = Math.max(0, selection.getEventsCount() - changed);
    printer.one(new Output(name, changed, unchanged), this::text);
    return unchanged == 0 ? ExitCode.DONE : ExitCode.NO;
  }

  private PartitionOffset at(String event) {
    Matcher at = EVENT.matcher(event);
    if (!at.matches()) {
      throw cannot(
          "\"" + Text.printable(event) + "\" is not an event",
          "give PARTITION@OFFSET, as flotilla group jobs shows it: 2@17");
    }
    return PartitionOffset.newBuilder()
        .setPartition(Integer.parseInt(at.group(1)))
        .setOffset(Long.parseLong(at.group(2)))
        .build();
  }

  private List<String> text(Output reply) {
    if (reply.changed() == 0 && reply.unchanged() == 0) {
      return List.of("no " + kind() + " event of " + name + " was found. Nothing changed.");
    }
    String next = "Next: flotilla group jobs " + DisplayFormat.shellWord(name);
    String result = done + " " + Text.count(reply.changed(), "event") + " of " + name + ".";
    return reply.unchanged() == 0
        ? List.of(result + " " + next)
        : List.of(
            result + " Not changed: " + Text.count(reply.unchanged(), "event") + ".",
            "An event is left out if it has not failed yet, or is settled. If a worker has it,"
                + " add --end-lease.",
            next);
  }
}
