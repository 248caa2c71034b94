/**
 * Runs the backup and the restores on a node: its threads, and the calls between nodes. The
 * packages below it have the logic. Start with {@code Backups}; docs/internals/backup.md defines
 * the terms point, manifest, segment, cycle, round and run. Layer 4.
 */
@NullMarked
package io.flotilla.node.backup;

import org.jspecify.annotations.NullMarked;
