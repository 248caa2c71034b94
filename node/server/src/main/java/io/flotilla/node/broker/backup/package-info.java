/** The calls for the backup, for restores and for a standby. Start with {@code BackupApi}. */
@NullMarked
package io.flotilla.node.broker.backup;

import org.jspecify.annotations.NullMarked;
