package io.flotilla.cli.subscribe;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.HealthNotes;
import io.flotilla.cli.command.Interruption;
import io.flotilla.cli.command.PositionConverter;
import io.flotilla.cli.error.Advice;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Format;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.GroupOptions;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.StartPosition;
import io.flotilla.client.SubscribeOptions;
import io.flotilla.client.Subscriber;
import io.flotilla.search.LastEvents;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code flotilla subscribe TOPIC…}: reads as a standalone consumer, or with {@code --group} as a
 * member of a consumer group.
 */
@Examples(
    value = {
      "flotilla subscribe orders --last 10",
      "flotilla subscribe orders --from earliest --until-end -o ndjson",
      "flotilla subscribe orders 'audit.*' --group billing -o '{{topic}} {{key}} {{value}}'"
    },
    notes = {
      "In JSON, a value that is a compact JSON object or array is embedded, and a tombstone is",
      "null. Bytes that are not UTF-8 come as key_base64, value_base64 and headers_base64. If",
      "grouping the headers by name changes their order, header_order has the original one."
    },
    seeAlso = {"flotilla publish", "flotilla topic describe", "flotilla group describe"})
public final class SubscribeCommand extends ClusterAction<List<EventJson.Fields>> {

  private static final Duration POLL = Duration.ofMillis(200);

  @Parameters(
      paramLabel = "TOPIC",
      arity = "1..*",
      description =
          "The topic; with --group also several topics, and patterns with * as a wildcard.")
  List<String> topics = List.of();

  @ArgGroup(validate = false, heading = "%nConsumer group:%n", order = 80)
  GroupFlags member = new GroupFlags();

  @Option(
      names = "--partition",
      paramLabel = "P",
      split = ",",
      description = "Only this partition; may be repeated. Default: all.")
  List<Integer> partitions = List.of();

  @Option(
      names = "--from",
      paramLabel = "POSITION",
      converter = PositionConverter.class,
      description =
          "Where to begin: "
              + PositionConverter.FORMS
              + ". Default: latest. With --group it applies only to partitions without a"
              + " committed offset.")
  StartPosition from = StartPosition.latest();

  @Option(
      names = {"-n", "--max"},
      paramLabel = "N",
      description = "Stops after this many events.")
  long max = NO_MAX;

  @Option(
      names = {"--last", "--tail"},
      paramLabel = "N",
      description =
          "Begins with the topic's last N events, oldest first; 10,000 at most. With --until-end"
              + " it shows only these.")
  @Nullable Integer last;

  @Option(names = "--until-end", description = "Stops at the current end of the topic.")
  boolean untilEnd;

  private static final long NO_MAX = -1;

  @Override
  protected Format defaultFormat() {
    return new Format(Format.Kind.VALUE, "");
  }

  @Override
  protected boolean givesEvents() {
    return true;
  }

  @Override
  protected String topic() {
    return topics.size() == 1 ? topics.get(0) : "";
  }

  @Override
  protected String group() {
    return member.group;
  }

  @Override
  protected String intent() {
    return "subscribe to \"" + String.join(" ", topics) + "\"";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws IOException {
    check();
    if (member.group.isEmpty()) {
      alone(client, printer);
    } else {
      asMember(client, printer);
    }
    return ExitCode.DONE;
  }

  private void asMember(FlotillaClient client, Printer printer) {
    EventWriter writer = EventWriter.of(printer, utc(), true);
    GroupOptions.Builder options = groupOptions();
    var unused = client.admin().describeCluster(false); // Fails early if unreachable.
    long most = max == NO_MAX ? Long.MAX_VALUE : max;
    boolean latest = from.equals(StartPosition.latest());
    new GroupReading(client, options, writer, printer.terminal(), most, member.quiet, latest).run();
  }

  private void alone(FlotillaClient client, Printer printer) throws IOException {
    EventWriter writer = EventWriter.of(printer, utc(), false);
    SubscribeOptions.Builder options = options();
    String topic = topics.get(0);
    require(client, topic);
    List<ReceivedEvent> first = last == null ? List.of() : last(client, last, options);
    try (Interruption interruption = Interruption.install();
        Subscriber subscriber = client.subscribe(options.build())) {
      if (printer.terminal().outIsTerminal() && !untilEnd && max == NO_MAX) {
        printer.note("following \"" + topic + "\"; Ctrl-C ends");
      }
      writer.begin();
      HealthNotes health = new HealthNotes(printer.terminal(), "reading");
      first.forEach(writer::write);
      boolean onlyLast = last != null && untilEnd;
      long missed = 0;
      while (!onlyLast && !subscriber.atEnd() && !interruption.isSignalled()) {
        for (ReceivedEvent event : subscriber.poll(POLL)) {
          writer.write(event);
        }
        health.check(subscriber.health());
        if (subscriber.missed() > missed) {
          missed = subscriber.missed();
          printer.note("note: " + Text.count(missed, "event") + " removed before being read");
        }
        var unused = printer.terminal().taken(); // Throws if the pipe is closed.
      }
      writer.end();
      printer.terminal().flush();
    }
  }

  /** Reads the last events, and lets the subscription continue after them. */
  private List<ReceivedEvent> last(
      FlotillaClient client, int count, SubscribeOptions.Builder options) throws IOException {
    try {
      LastEvents found = LastEvents.read(client, topics.get(0), partitions, count);
      options.from(StartPosition.earliest()).resume(found.ends());
      return found.events();
    } catch (IllegalArgumentException e) {
      throw cannot(String.valueOf(e.getMessage()), "leave out --partition for all");
    }
  }

  /** Checks the topic first, so that the command fails early and within --timeout. */
  private static void require(FlotillaClient client, String topic) {
    try {
      client.admin().describeTopic(topic);
    } catch (FlotillaClientException e) {
      throw Advice.toAllow("subscribe", e);
    }
  }

  private void check() {
    if (last != null && (last < 1 || last > LastEvents.COUNT_MAX)) {
      throw cannot(
          "--last must be 1 to 10,000, found " + last, "for more, use a time: --from -15m");
    }
    if (last != null
        && (!member.group.isEmpty() || max != NO_MAX || !from.equals(StartPosition.latest()))) {
      throw cannot(
          "--last cannot be used with --from, --max or --group",
          "to show the last events and stop: --last " + last + " --until-end");
    }
    if (max != NO_MAX && max < 1) {
      throw cannot("--max must be at least 1, found " + max, "leave it out for no limit");
    }
    if (member.group.isEmpty() && !member.none()) {
      throw cannot("--instance-id and --quiet require a group", "name it: --group NAME");
    }
    if (member.group.isEmpty() && (topics.size() > 1 || topics.get(0).contains("*"))) {
      throw cannot(
          "without a group one topic is read, by its name",
          "read several as a consumer group: --group NAME");
    }
    if (!member.group.isEmpty() && (untilEnd || !partitions.isEmpty())) {
      throw cannot(
          "--partition and --until-end cannot be used with --group: the group decides what is read",
          "leave them out, or read without --group");
    }
  }

  private GroupOptions.Builder groupOptions() {
    GroupOptions.Builder options =
        GroupOptions.builder()
            .group(member.group)
            .topics(topics)
            .from(from)
            .instanceId(member.instanceId)
            .clientId("flotilla-cli");
    try {
      var unused = options.build();
      return options;
    } catch (IllegalArgumentException e) {
      throw cannot(String.valueOf(e.getMessage()), "flotilla subscribe --help");
    }
  }

  private SubscribeOptions.Builder options() {
    try {
      SubscribeOptions.Builder options =
          SubscribeOptions.builder()
              .topic(topics.get(0))
              .partitions(partitions)
              .from(from)
              .maxEvents(max == NO_MAX ? 0 : max)
              .untilEnd(untilEnd)
              .skipDeleted(true);
      var unused = options.build();
      return options;
    } catch (IllegalArgumentException e) {
      throw cannot(String.valueOf(e.getMessage()), "flotilla subscribe --help");
    }
  }
}
