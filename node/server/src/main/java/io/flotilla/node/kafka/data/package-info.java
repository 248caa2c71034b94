/** The Kafka APIs that write and read records, and look up offsets. Runs on flotilla-call. */
@NullMarked
package io.flotilla.node.kafka.data;

import org.jspecify.annotations.NullMarked;
