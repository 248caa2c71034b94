/**
 * Work groups. A worker's calls wait in a {@link io.flotilla.node.broker.work.ReceiveQueue}, on any
 * node. That takes jobs from each partition's leader, where a {@link
 * io.flotilla.node.broker.work.RunningDispatcher} leases the events.
 */
@NullMarked
package io.flotilla.node.broker.work;

import org.jspecify.annotations.NullMarked;
