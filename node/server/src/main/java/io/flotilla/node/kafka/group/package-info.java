/**
 * The Kafka APIs of consumer groups. They convert requests and errors; the coordinator decides.
 * Start with {@code GroupApis}. Runs on flotilla-call.
 */
@NullMarked
package io.flotilla.node.kafka.group;

import org.jspecify.annotations.NullMarked;
