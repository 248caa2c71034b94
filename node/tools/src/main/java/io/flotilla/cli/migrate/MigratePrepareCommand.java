package io.flotilla.cli.migrate;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.Lists;
import com.google.common.collect.SetMultimap;
import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.local.Server;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Text;
import io.flotilla.client.Access;
import io.flotilla.client.Admin;
import io.flotilla.client.CommittedOffset;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Quota;
import io.flotilla.client.StartPosition;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicResult;
import io.flotilla.client.UserDescription;
import io.flotilla.migration.MigrationPlan;
import io.flotilla.migration.MigrationPlan.Level;
import io.flotilla.proto.types.v1.AccessRule;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.AlterUserRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla migrate prepare FILE}. */
@Examples(
    value = {
      "flotilla migrate prepare kafka.json",
      "flotilla migrate prepare kafka.json --group billing"
    },
    notes = {
      "It leaves out what does not fit, and changes no existing topic or valid offset.",
      "ACLs and quotas that an earlier run has brought are removed if the file lacks them.",
      "A group whose offset is missing, or was removed by retention, starts at the oldest event."
    },
    seeAlso = {"flotilla migrate check", "flotilla user import", "flotilla migrate finish"})
final class MigratePrepareCommand extends ClusterAction<MigratePrepareCommand.Output> {
  private static final int TOPICS_AT_ONCE = 100;
  private static final String MIRROR_OFFSETS = "mm2-offsets.kafka.internal";

  /** What was done. Topics that existed keep their settings. */
  record Output(int topics, List<String> existed, int groups, int users, long misfits) {}

  @Parameters(paramLabel = "FILE", description = MigrateCommands.FILE)
  Path file = Path.of("");

  @Option(
      names = "--group",
      paramLabel = "NAME",
      description =
          "Prepares only this group's offsets. Run it just before its members start here.")
  @Nullable String onlyGroup;

  /** What a failure names. */
  private String step = "the move";

  @Override
  protected String intent() {
    return "prepare " + step;
  }

  @Override
  protected Duration defaultTimeout() {
    return Duration.ofMinutes(1);
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    MigrationPlan plan = MigrateCommands.plan(file, client);
    if (onlyGroup != null) {
      return prepareGroup(client.admin(), plan, onlyGroup, printer);
    }
    moveRules(client.access(), users(client), plan);
    List<String> existed = createTopics(client.admin(), plan);
    int left = plan.groups().size();
    for (var group : plan.groups().entrySet()) {
      printer.terminal().progress("preparing groups: " + left-- + " left");
      repairOffsets(client.admin(), group.getKey(), group.getValue());
    }
    printer.terminal().progress("");
    var done =
        new Output(
            plan.topics().size() - existed.size(),
            existed,
            plan.groups().size(),
            plan.users().size(),
            MigrateCommands.count(plan, Level.MISFIT));
    if (!existed.isEmpty()) {
      printer.note(
          "note: these topics existed, and keep their settings: "
              + Text.clip(String.join(", ", existed), 200));
    }
    noteOtherRights(users(client), plan, printer);
    if (done.misfits > 0) {
      printer.note("note: not everything fits; see flotilla migrate check " + file);
    }
    printer.one(
        done,
        "created %s; prepared %s, and the ACLs and quotas of %s"
            .formatted(
                Text.count(done.topics, "topic"),
                Text.count(done.groups, "group"),
                Text.count(done.users, "user")),
        "Next: copy with MirrorMaker. Before the producers switch: flotilla migrate finish "
            + file);
    return ExitCode.DONE;
  }

  /** A cluster without security has none. */
  private static List<UserDescription> users(FlotillaClient client) {
    try {
      return client.access().listUsers();
    } catch (FlotillaClientException e) {
      if (e.reason() != ErrorReason.ERROR_REASON_SECURITY_OFF) {
        throw e;
      }
      return List.of();
    }
  }

  /**
   * Replaces what earlier runs have brought. All that restricts comes first, so that nobody may do
   * more in between than before or after.
   */
  private void moveRules(Access access, List<UserDescription> present, MigrationPlan plan) {
    Map<String, AlterUserRequest> wanted = new TreeMap<>();
    SetMultimap<String, AccessRule> had = HashMultimap.create();
    for (UserDescription user : present) {
      if (!user.rules().isEmpty() || !user.quota().equals(Quota.NONE)) {
        var nothing = AlterUserRequest.newBuilder().setName(user.name()).setMovesRules(true);
        wanted.put(user.name(), nothing.setCreateIfMissing(true).build());
        user.rules().forEach(rule -> had.put(user.name(), wire(rule)));
      }
    }
    plan.users().forEach(user -> wanted.put(user.getName(), user));
    List<AlterUserRequest> changes = new ArrayList<>();
    for (AlterUserRequest user : wanted.values()) {
      Set<AccessRule> here = had.get(user.getName());
      Set<AccessRule> narrow = new LinkedHashSet<>(user.getAddRulesList());
      narrow.removeIf(rule -> !rule.getDeny() && !here.contains(rule));
      here.stream().filter(AccessRule::getDeny).forEach(narrow::add);
      if (!narrow.equals(here)) {
        changes.add(user.toBuilder().clearAddRules().addAllAddRules(narrow).build());
      }
    }
    changes.addAll(wanted.values());
    for (AlterUserRequest change : changes) {
      step = "user \"" + change.getName() + "\"";
      access.alterUser(change);
    }
  }

  private static AccessRule wire(io.flotilla.client.AccessRule rule) {
    return AccessRule.newBuilder()
        .setOperation(rule.operation())
        .setResource(rule.resource())
        .setName(rule.name())
        .setDeny(rule.deny())
        .build();
  }

  /** These were given here, or by a version that did not mark what it moved. */
  private static void noteOtherRights(
      List<UserDescription> users, MigrationPlan plan, Printer printer) {
    SetMultimap<String, AccessRule> planned = HashMultimap.create();
    plan.users().forEach(user -> planned.putAll(user.getName(), user.getAddRulesList()));
    for (UserDescription user : users) {
      Set<AccessRule> inKafka = planned.get(user.name());
      if (user.rules().stream().anyMatch(rule -> !rule.deny() && !inKafka.contains(wire(rule)))) {
        printer.note(
            "warning: %s has rights here that are not in the file; see flotilla acl list"
                .formatted(Text.printable(user.name())));
      }
    }
  }

  /** Returns those that existed. */
  private List<String> createTopics(Admin admin, MigrationPlan plan) {
    step = "the topics";
    Server server = Server.installed();
    Map<String, Integer> present =
        admin.listTopics().stream()
            .collect(Collectors.toMap(TopicDescription::name, TopicDescription::partitionCount));
    List<NewTopic> missing = new ArrayList<>();
    List<String> existed = new ArrayList<>();
    for (var topic : plan.topics()) {
      Integer partitions = present.get(topic.name());
      if (partitions == null) {
        missing.add(
            NewTopic.of(topic.name(), topic.partitions())
                .withReplicationFactor(topic.replicas())
                .withSettings(server.settings(topic.copying())));
      } else if (partitions == topic.partitions()) {
        existed.add(topic.name());
      } else {
        throw cannot(
            "topic \"%s\" has %d partitions here, and %d in Kafka"
                .formatted(topic.name(), partitions, topic.partitions()),
            "delete it here, or take it out of the file");
      }
    }
    requireNoEarlierCopy(present.keySet(), Lists.transform(missing, NewTopic::name));
    for (List<NewTopic> some : Lists.partition(missing, TOPICS_AT_ONCE)) {
      for (TopicResult result : admin.createTopics(some)) {
        var rejection = result.rejection();
        if (rejection != null) {
          step = "topic \"" + result.name() + "\"";
          throw rejection;
        }
      }
    }
    return existed;
  }

  /** MirrorMaker would continue where it was in a deleted topic, and leave out all before. */
  void requireNoEarlierCopy(Set<String> present, List<String> missing) {
    if (present.contains(MIRROR_OFFSETS) && !missing.isEmpty()) {
      throw cannot(
          "topic \"%s\" is missing, but MirrorMaker has run and would skip what it copied then"
              .formatted(missing.get(0)),
          "take the topic out of the file, or follow \"Starting over\" in the manual");
    }
  }

  private ExitCode prepareGroup(Admin admin, MigrationPlan plan, String group, Printer printer) {
    var topics = plan.groups().get(group);
    if (topics == null) {
      throw cannot(
          file + " has no offsets of group \"" + group + "\"",
          "check the name, or write the file again");
    }
    int repaired = repairOffsets(admin, group, topics);
    printer.one(
        new Output(0, List.of(), 1, 0, 0),
        "prepared group %s; moved %s to the oldest event"
            .formatted(group, Text.count(repaired, "offset")));
    return ExitCode.DONE;
  }

  /**
   * Resets to the log start where an offset is missing or below it. Kafka's consumers would skip to
   * the end there. Returns how many.
   */
  private int repairOffsets(Admin admin, String group, Map<String, Set<Integer>> topics) {
    step = "group \"" + group + "\"";
    int repaired = 0;
    for (var read : topics.entrySet()) {
      String topic = read.getKey();
      Map<Integer, Long> starts = new HashMap<>();
      for (var first : admin.listOffsets(topic, StartPosition.earliest())) {
        starts.put(first.partition(), Objects.requireNonNull(first.offset()));
      }
      List<Integer> gone = new ArrayList<>();
      for (CommittedOffset one : admin.committedOffsets(group, topic)) {
        long start = starts.getOrDefault(one.partition(), 0L);
        Long offset = one.offset();
        if (offset == null ? read.getValue().contains(one.partition()) : offset < start) {
          gone.add(one.partition());
        }
      }
      if (!gone.isEmpty()) {
        // Unlike a commit, a reset records the topic. So monitors need not ask every partition.
        admin.resetGroup(group, topic, gone, StartPosition.earliest(), false);
        repaired += gone.size();
      }
    }
    return repaired;
  }
}
