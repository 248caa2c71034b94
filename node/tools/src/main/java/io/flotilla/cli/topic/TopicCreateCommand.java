package io.flotilla.cli.topic;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.output.Text;
import io.flotilla.client.Admin;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicResult;
import io.flotilla.client.TopicSettings;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla topic create NAME...}. */
@Examples(
    value = {
      "flotilla topic create orders --partitions 6 --replicas 3",
      "flotilla topic create orders --set retention.time=7d --set retention.bytes=1GiB",
      "flotilla topic create invoices payments refunds --if-not-exists"
    },
    seeAlso = {"flotilla topic describe", "flotilla publish"})
final class TopicCreateCommand extends ClusterAction<List<TopicCreateCommand.Output>> {

  /** A topic, as created. */
  record Output(
      String name,
      @Nullable Long topicId,
      int partitions,
      int replicas,
      boolean created,
      boolean ready,
      @Nullable String rejected) {}

  @Parameters(
      paramLabel = "NAME",
      arity = "1..*",
      description =
          "Letters, digits, '.', '_', '-'; at most 249 characters. Several topics can be given.")
  List<String> names = List.of();

  @Option(names = "--partitions", paramLabel = "N", description = "1 to 5,000. Default: 1.")
  int partitions;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description = "At most the number of nodes. Default: 3, or the number of nodes if smaller.")
  int replicas;

  @Option(
      names = "--own-raft-groups",
      description =
          "Gives the topic dedicated Raft groups, so that other busy topics do not slow it."
              + " Costs memory.")
  boolean ownRaftGroups;

  @Option(names = "--set", paramLabel = "K=V", description = SettingText.FORMS)
  Map<String, String> set = new LinkedHashMap<>();

  @Option(
      names = "--validate-only",
      description = "Validates the request without creating the topic.")
  boolean validateOnly;

  @Option(
      names = "--if-not-exists",
      description = "Succeeds if a topic exists already, and leaves it unchanged.")
  boolean ifNotExists;

  @Override
  protected String topic() {
    return names.size() == 1 ? names.get(0) : "";
  }

  @Override
  protected String intent() {
    return "create " + TopicRejections.named(names);
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    TopicSettings settings = SettingText.settings(set);
    List<NewTopic> wanted =
        names.stream()
            .map(
                name ->
                    NewTopic.of(name, partitions)
                        .withReplicationFactor(replicas)
                        .withSettings(settings)
                        .withOwnRaftGroups(ownRaftGroups)
                        .withValidateOnly(validateOnly))
            .toList();
    List<TopicResult> results = new ArrayList<>();
    List<Output> outputs = new ArrayList<>();
    for (TopicResult result : client.admin().createTopics(wanted)) {
      if (ifNotExists && "TOPIC_EXISTS".equals(TopicRejections.reason(result))) {
        outputs.add(existing(client.admin(), result.name(), printer.terminal()));
      } else {
        results.add(result);
        outputs.add(outputOf(result));
      }
    }
    TopicRejections rejections = new TopicRejections(results);
    if (names.size() == 1) {
      rejections.throwOnly();
    }
    printer.list(outputs, TopicCreateCommand::text);
    return rejections.report(printer.terminal(), "create") ? ExitCode.NO : ExitCode.DONE;
  }

  private Output existing(Admin admin, String name, Terminal terminal) {
    TopicDescription topic = admin.describeTopic(name);
    if ((partitions != 0 && partitions != topic.partitionCount())
        || (replicas != 0 && replicas != topic.replicationFactor())) {
      terminal.note(
          "note: topic %s has %s and %s; to change that: flotilla topic alter %s"
              .formatted(
                  name,
                  Text.count(topic.partitionCount(), "partition"),
                  Text.count(topic.replicationFactor(), "replica"),
                  name));
    }
    return new Output(
        name,
        topic.topicId(),
        topic.partitionCount(),
        topic.replicationFactor(),
        false,
        topic.ready(),
        null);
  }

  private Output outputOf(TopicResult result) {
    TopicDescription topic = result.topic();
    return topic == null
        ? new Output(
            result.name(), null, partitions, replicas, false, false, TopicRejections.reason(result))
        : new Output(
            topic.name(),
            validateOnly ? null : topic.topicId(),
            topic.partitionCount(),
            topic.replicationFactor(),
            !validateOnly,
            topic.ready(),
            null);
  }

  private static List<String> text(List<Output> all) {
    List<String> lines = new ArrayList<>();
    List<Output> done = new ArrayList<>();
    for (Output topic : all) {
      if (!topic.created() && topic.topicId() != null) {
        lines.add("topic " + topic.name() + " exists already, and is unchanged.");
      } else if (topic.rejected() == null) {
        done.add(topic);
      }
    }
    lines.addAll(created(done));
    return lines;
  }

  private static List<String> created(List<Output> done) {
    if (done.isEmpty()) {
      return List.of();
    }
    Output first = done.get(0);
    String what = done.size() == 1 ? "topic " + first.name() : Text.count(done.size(), "topic");
    String size =
        Text.count(first.partitions(), "partition")
            + ", "
            + Text.count(first.replicas(), "replica")
            + (done.size() == 1 ? "" : " each");
    if (!first.created()) {
      return List.of(what + " could be created: " + size + ". Nothing changed.");
    }
    String next =
        done.stream().allMatch(Output::ready)
            ? "Next: flotilla publish " + first.name()
            : "Some partitions have no leader yet. Next: flotilla topic describe " + first.name();
    return List.of("created " + what + ": " + size + ". " + next);
  }
}
