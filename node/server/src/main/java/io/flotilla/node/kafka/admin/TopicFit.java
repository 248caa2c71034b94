package io.flotilla.node.kafka.admin;

import io.flotilla.batch.BatchLimits;
import io.flotilla.batch.KafkaBatch;
import io.flotilla.kafka.wire.errors.ApiException;
import io.flotilla.node.broker.OfflineChecks;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.v1.TopicSettings;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What CreateTopics would make of a Kafka topic's replicas and settings. It needs no cluster. Pure.
 *
 * @param replicas how many the topic would get, or the most that the nodes allow
 * @param refusals why single settings would be refused, by name
 * @param settings the others, as ours
 * @param conflict why those would be refused together
 */
public record TopicFit(
    int replicas, Map<String, String> refusals, TopicSettings settings, Optional<String> conflict) {

  /** Judges the settings that a topic sets itself, for this many nodes with default settings. */
  public static TopicFit of(Map<String, String> settings, int replicationFactor, int nodes) {
    TopicConfigs configs =
        new TopicConfigs(BatchLimits.defaults().batchBytesMax() + KafkaBatch.UNCOUNTED_BYTES);
    int replicas =
        Math.min(
            replicasFor(replicationFactor, nodes), Math.min(nodes, OfflineChecks.REPLICAS_MAX));
    Map<String, String> refusals = new TreeMap<>();
    TopicSettings.Builder own = TopicSettings.newBuilder();
    for (var one : new TreeMap<>(settings).entrySet()) {
      try {
        TopicSetting setting = TopicConfigs.named(one.getKey());
        configs.set(own, setting, one.getValue(), replicas);
      } catch (ApiException e) {
        refusals.put(one.getKey(), String.valueOf(e.getMessage()));
      }
    }
    try {
      configs.reconcile(
          own, TopicSettings.newBuilder().setCompactionLagMaxMs(-1).build(), replicas);
      OfflineChecks.settings(own.build());
    } catch (ApiException | FlotillaException e) {
      return new TopicFit(
          replicas, refusals, own.build(), Optional.of(String.valueOf(e.getMessage())));
    }
    return new TopicFit(replicas, refusals, own.build(), Optional.empty());
  }

  /**
   * Rounds an even number up, if there is a node for it. Kafka's two replicas survive a failure,
   * but a majority of two is two.
   */
  static int replicasFor(int asked, int nodes) {
    return asked % 2 == 0 && asked < Math.min(nodes, OfflineChecks.REPLICAS_MAX)
        ? asked + 1
        : asked;
  }
}
