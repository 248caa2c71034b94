/** The Kafka APIs with which clients find nodes, topics and leaders. Runs on flotilla-call. */
@NullMarked
package io.flotilla.node.kafka.cluster;

import org.jspecify.annotations.NullMarked;
