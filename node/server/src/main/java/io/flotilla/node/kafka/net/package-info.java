/**
 * The sockets of the Kafka listener: the only part of it that uses Netty. Runs on
 * flotilla-kafka-io.
 */
@NullMarked
package io.flotilla.node.kafka.net;

import org.jspecify.annotations.NullMarked;
