/**
 * The objects of a backup: their names, checksums and content. Start with {@code BackupFolder}.
 * Layer 2: it uses the bucket and the core, and knows nothing of nodes.
 */
@NullMarked
package io.flotilla.node.backup.format;

import org.jspecify.annotations.NullMarked;
