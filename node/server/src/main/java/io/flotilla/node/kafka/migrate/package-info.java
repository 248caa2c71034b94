/**
 * Judges a Kafka installation before a move, without a cluster. Start with {@code MigrationCheck}.
 * Its input comes from {@code io.flotilla.launcher.KafkaDescriber}.
 */
@NullMarked
package io.flotilla.node.kafka.migrate;

import org.jspecify.annotations.NullMarked;
