package io.flotilla.node.kafka.admin;

import io.flotilla.batch.BatchLimits;
import io.flotilla.batch.KafkaBatch;
import io.flotilla.kafka.wire.errors.ApiException;
import io.flotilla.proto.v1.TopicSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What CreateTopics would make of a Kafka topic's replicas and settings. It needs no cluster. Pure.
 *
 * @param replicas how many the topic would get
 * @param refusals why it would be refused; empty if it fits
 * @param effects what each accepted setting does here, by its name
 */
public record TopicFit(int replicas, List<String> refusals, Map<String, String> effects) {
  private static final int REPLICAS_MAX = 7;

  /** Judges the settings that a topic sets itself, for this many nodes with default settings. */
  public static TopicFit of(Map<String, String> settings, int replicationFactor, int nodes) {
    TopicConfigs configs =
        new TopicConfigs(BatchLimits.defaults().batchBytesMax() + KafkaBatch.UNCOUNTED_BYTES);
    int replicas = replicasFor(replicationFactor, nodes);
    List<String> refusals = new ArrayList<>();
    int most = Math.min(nodes, REPLICAS_MAX);
    if (replicas > most) {
      refusals.add("the replication factor is %d; the nodes allow %d".formatted(replicas, most));
    }
    Map<String, String> effects = new TreeMap<>();
    TopicSettings.Builder own = TopicSettings.newBuilder();
    for (var one : new TreeMap<>(settings).entrySet()) {
      try {
        TopicSetting setting = TopicConfigs.named(one.getKey());
        configs.set(own, setting, one.getValue(), replicas);
        effects.put(setting.name(), setting.effect());
      } catch (ApiException e) {
        refusals.add(String.valueOf(e.getMessage()));
      }
    }
    try {
      configs.fit(own, TopicSettings.newBuilder().setCompactionLagMaxMs(-1).build(), replicas);
    } catch (ApiException e) {
      refusals.add(String.valueOf(e.getMessage()));
    }
    return new TopicFit(replicas, refusals, effects);
  }

  /**
   * Rounds an even number up, if there is a node for it. Kafka's two replicas survive a failure,
   * but a majority of two is two.
   */
  static int replicasFor(int asked, int nodes) {
    return asked % 2 == 0 && asked < Math.min(nodes, REPLICAS_MAX) ? asked + 1 : asked;
  }
}
