/**
 * The runtime for coordinators: their thread, leadership, timers and queues. The logic is in
 * shards, which have packages below this one and are unknown here. Start with {@code
 * CoordinatorRuntime}.
 */
@NullMarked
package io.flotilla.node.coordinator;

import org.jspecify.annotations.NullMarked;
