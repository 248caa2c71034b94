/**
 * After disks are restored from snapshots, two logs can differ at the same term and index, which
 * Raft cannot detect. This package finds and stops such replicas. Start with {@link
 * io.flotilla.node.raft.history.DivergenceCheck}.
 */
@NullMarked
package io.flotilla.node.raft.history;

import org.jspecify.annotations.NullMarked;
