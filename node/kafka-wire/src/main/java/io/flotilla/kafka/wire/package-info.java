/**
 * Apache Kafka's classes for requests and responses. The build copies them from kafka-clients:
 * {@code org.apache.kafka.common} becomes this package. So an application can run its own Kafka
 * client beside a node, as with flotilla-testing. Only {@code io.flotilla.node.kafka} uses them.
 */
package io.flotilla.kafka.wire;
