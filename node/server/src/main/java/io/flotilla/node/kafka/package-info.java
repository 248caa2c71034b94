/**
 * The listener for Apache Kafka's protocol. Start with {@code KafkaServer}, which lists the APIs. A
 * node without a Kafka port loads nothing of it.
 */
@NullMarked
package io.flotilla.node.kafka;

import org.jspecify.annotations.NullMarked;
