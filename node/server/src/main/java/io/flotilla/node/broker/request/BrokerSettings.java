package io.flotilla.node.broker.request;

import io.flotilla.batch.BatchLimits;
import io.flotilla.node.config.GrpcConfig;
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
    int partitions) {}
