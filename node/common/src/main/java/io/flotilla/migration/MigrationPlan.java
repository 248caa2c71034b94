package io.flotilla.migration;

import io.flotilla.proto.v1.AlterUserRequest;
import io.flotilla.proto.v1.TopicSettings;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What a Kafka installation becomes in Flotilla, and what does not fit.
 *
 * @param read how much was found in the input, in words
 * @param findings the worst first
 * @param users the rules and quotas of each user
 * @param groups the partitions in which a group has committed, by group and topic
 */
public record MigrationPlan(
    String read,
    List<Finding> findings,
    List<Topic> topics,
    List<AlterUserRequest> users,
    Map<String, Map<String, Set<Integer>>> groups) {

  /** How much a finding matters. */
  public enum Level {
    /** The input is incomplete, or to go on would be unsafe. */
    STOP,
    /** It is left out or changed. */
    MISFIT,
    /** It fits, but needs a step by hand. */
    ADVICE
  }

  /** One problem, with all topics, users or lines that have it. */
  public record Finding(Level level, String problem, String advice, List<String> subjects) {}

  /** A topic, with its settings during the copy and afterwards. */
  public record Topic(
      String name, int partitions, int replicas, TopicSettings copying, TopicSettings settings) {}
}
