package io.flotilla.node.broker.request;

import io.flotilla.batch.BatchLimits;
import io.flotilla.node.config.GrpcConfig;
import io.flotilla.node.config.NodeConfig;
import io.flotilla.node.config.TopicConfig;
import io.flotilla.node.core.metadata.SettingRules;
import io.flotilla.proto.state.v1.StoredTopicSettings;

/**
 * The settings that requests need.
 *
 * @param calls the limits of calls and streams
 * @param defaults the values of settings that a topic does not set
 * @param autoCreate whether publishing creates missing topics
 * @param partitions how many such a topic gets
 */
public record BrokerSettings(
    GrpcConfig calls,
    BatchLimits limits,
    StoredTopicSettings defaults,
    boolean autoCreate,
    int partitions) {

  public static BrokerSettings of(NodeConfig config, GrpcConfig calls, BatchLimits limits) {
    TopicConfig topics = config.topics();
    StoredTopicSettings defaults =
        SettingRules.defaults(topics.retentionTime(), topics.retentionBytes());
    return new BrokerSettings(calls, limits, defaults, topics.autoCreate(), topics.partitions());
  }
}
