/**
 * Writes a backup, and deletes its old objects. {@code Rounds} runs on the metadata leader, {@code
 * GroupBackup} on the leader of each Raft group. These classes block, start no thread, and reach
 * the cluster through interfaces, so the simulation runs them, too. Layer 3.
 */
@NullMarked
package io.flotilla.node.backup.save;

import org.jspecify.annotations.NullMarked;
