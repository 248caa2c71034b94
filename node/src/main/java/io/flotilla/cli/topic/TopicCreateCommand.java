package io.flotilla.cli.topic;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Doc;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Shape;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicResult;
import io.flotilla.client.TopicSettings;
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
      "flotilla topic create invoices payments refunds"
    },
    seeAlso = {"flotilla topic describe", "flotilla publish"})
final class TopicCreateCommand extends ClusterAction {

  /** The command's output. */
  @Doc("A topic, as created.")
  record Answer(
      @Doc("Its name.") String name,
      @Doc("Its id; null when it was only validated, or rejected.") @Nullable Long topicId,
      @Doc("How many partitions.") int partitions,
      @Doc("How many replicas each has.") int replicas,
      @Doc("False when it was only validated, or rejected.") boolean created,
      @Doc("Every partition has a leader.") boolean ready,
      @Doc("The error reason, for `flotilla explain error`; null unless it was rejected.")
          @Nullable String refused) {}

  @Parameters(
      paramLabel = "NAME",
      arity = "1..*",
      description =
          "Letters, digits, '.', '_', '-'; at most 200 characters. Several topics can be given.")
  List<String> names = List.of();

  @Option(names = "--partitions", paramLabel = "N", description = "1 to 5,000. Default: 1.")
  int partitions;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description = "At most the number of nodes. Default: 3, or the number of nodes if smaller.")
  int replicas;

  @Option(
      names = "--own-groups",
      description =
          "Gives the topic dedicated Raft groups, so that other busy topics do not slow it."
              + " Costs memory.")
  boolean ownGroups;

  @Option(names = "--set", paramLabel = "K=V", description = SettingText.FORMS)
  Map<String, String> set = new LinkedHashMap<>();

  @Option(
      names = "--validate-only",
      description = "Validates the request without creating the topic.")
  boolean validateOnly;

  @Override
  public Shape shape() {
    return Shape.listOf(Answer.class);
  }

  @Override
  protected String topic() {
    return names.size() == 1 ? names.get(0) : "";
  }

  @Override
  protected String intent() {
    return "create " + TopicRefusals.named(names);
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
                        .withOwnRaftGroups(ownGroups)
                        .withValidateOnly(validateOnly))
            .toList();
    List<TopicResult> results = client.admin().createTopics(wanted);
    TopicRefusals refusals = new TopicRefusals(results);
    refusals.throwOnly();
    printer.list(results.stream().map(this::answer).toList(), TopicCreateCommand::text);
    return refusals.report(printer.terminal(), "create") ? ExitCode.NO : ExitCode.DONE;
  }

  private Answer answer(TopicResult result) {
    TopicDescription topic = result.topic();
    return topic == null
        ? new Answer(
            result.name(), null, partitions, replicas, false, false, TopicRefusals.reason(result))
        : new Answer(
            topic.name(),
            validateOnly ? null : topic.topicId(),
            topic.partitionCount(),
            topic.replicationFactor(),
            !validateOnly,
            topic.ready(),
            null);
  }

  private static List<String> text(List<Answer> all) {
    List<Answer> done = all.stream().filter(topic -> topic.refused() == null).toList();
    if (done.isEmpty()) {
      return List.of();
    }
    Answer first = done.get(0);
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
        done.stream().allMatch(Answer::ready)
            ? "Next: flotilla publish " + first.name()
            : "Some partitions have no leader yet. Next: flotilla topic describe " + first.name();
    return List.of("created " + what + ": " + size + ". " + next);
  }
}
