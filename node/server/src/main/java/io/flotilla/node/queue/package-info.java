/**
 * The decisions of work groups. {@link io.flotilla.node.queue.WorkDispatcher} leases a partition's
 * events, on its leader. {@link io.flotilla.node.queue.ReadyPartitions} chooses which partition to
 * ask, on the node that a worker calls. Neither has a thread or a clock, so the simulation runs the
 * same code.
 */
@NullMarked
package io.flotilla.node.queue;

import org.jspecify.annotations.NullMarked;
