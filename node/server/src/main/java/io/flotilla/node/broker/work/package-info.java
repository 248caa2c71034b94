/**
 * Work groups. {@link io.flotilla.node.broker.work.WorkCall} serves a worker, on any node. It
 * reaches each partition's leader by a {@link io.flotilla.node.broker.work.LeaseCall}, where a
 * {@link io.flotilla.node.broker.work.RunningDispatcher} leases the events.
 */
@NullMarked
package io.flotilla.node.broker.work;

import org.jspecify.annotations.NullMarked;
