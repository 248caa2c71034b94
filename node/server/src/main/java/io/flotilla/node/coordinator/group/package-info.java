/**
 * The coordinators' shard for consumer groups: the sessions of members and their timeouts, for gRPC
 * and for Kafka's two protocols. It only proposes commands; {@code core.group} applies them. Start
 * with {@code GroupCoordinators}. Runs on flotilla-coordinator.
 */
@NullMarked
package io.flotilla.node.coordinator.group;

import org.jspecify.annotations.NullMarked;
