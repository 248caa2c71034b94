/**
 * The Kafka APIs that manage topics, partitions and settings. Start with {@code AdminApis}. Runs on
 * flotilla-call.
 */
@NullMarked
package io.flotilla.node.kafka.admin;

import org.jspecify.annotations.NullMarked;
