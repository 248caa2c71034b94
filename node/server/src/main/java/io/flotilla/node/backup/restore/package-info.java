/**
 * Reads a backup, and appends it to a cluster through Raft. Start with {@code Restorer}. These
 * classes block, start no thread, and reach the cluster through an interface, so the simulation
 * runs them, too. Layer 3.
 */
@NullMarked
package io.flotilla.node.backup.restore;

import org.jspecify.annotations.NullMarked;
