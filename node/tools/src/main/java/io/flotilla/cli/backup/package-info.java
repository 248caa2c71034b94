/** Backing a cluster up, and restoring topics and clusters. Start with {@code BackupCommands}. */
@NullMarked
package io.flotilla.cli.backup;

import org.jspecify.annotations.NullMarked;
