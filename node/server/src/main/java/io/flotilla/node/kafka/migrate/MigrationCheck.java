package io.flotilla.node.kafka.migrate;

import com.google.common.collect.Sets;
import io.flotilla.migration.MigrationPlan;
import io.flotilla.migration.MigrationPlan.Level;
import io.flotilla.node.broker.OfflineChecks;
import io.flotilla.node.model.FlotillaException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Plans the move of a Kafka cluster to nodes with default settings. Names, settings, ACLs and
 * quotas are judged by the code that serves Kafka's admin calls. Pure.
 */
public final class MigrationCheck {
  private MigrationCheck() {}

  /** The lines are what Kafka's tools have printed. */
  public static MigrationPlan plan(List<String> lines, int nodes) {
    Findings findings = new Findings();
    KafkaDescription kafka = new KafkaDescription(lines, findings);
    var topics = new TopicCheck(kafka, nodes, findings).topics();
    new BrokerCheck(kafka, findings).run();
    var users = new UserCheck(kafka, findings).users();
    var groups = groups(kafka, topics, findings);
    String read =
        "brokers: %d, topics: %d, groups: %d, SCRAM users: %d, ACLs: %d, quotas: %d"
            .formatted(
                kafka.brokers.size(),
                Sets.difference(kafka.topics.keySet(), TopicCheck.INTERNAL).size(),
                kafka.groups.size(),
                kafka.users.size(),
                kafka.acls.size(),
                kafka.quotas.size());
    return new MigrationPlan(read, findings.worstFirst(), topics, users, groups);
  }

  private static Map<String, Map<String, Set<Integer>>> groups(
      KafkaDescription kafka, List<MigrationPlan.Topic> topics, Findings findings) {
    if (kafka.groups.isEmpty() && kafka.topics.containsKey("__consumer_offsets")) {
      findings.add(
          Level.ADVICE,
          "the file",
          "no consumer groups were found",
          "add the output of kafka-consumer-groups.sh --describe --all-groups");
    }
    Set<String> moved = topics.stream().map(MigrationPlan.Topic::name).collect(Collectors.toSet());
    Map<String, Map<String, Set<Integer>>> groups = new TreeMap<>();
    for (var group : kafka.groups.entrySet()) {
      String name = group.getKey();
      try {
        OfflineChecks.group(name);
      } catch (FlotillaException e) {
        findings.add(
            Level.MISFIT,
            "group " + name,
            String.valueOf(e.getMessage()),
            "give the program another group.id before the move");
        continue;
      }
      group.getValue().keySet().retainAll(moved);
      if (!name.startsWith("console-consumer-") && !group.getValue().isEmpty()) {
        groups.put(name, group.getValue());
      }
    }
    return groups;
  }
}
