/** Backup, restore and standby, with real nodes in this process. */
@NullMarked
package io.flotilla.nodes.backup;

import org.jspecify.annotations.NullMarked;
