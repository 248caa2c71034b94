/** The commands that record which of a partition's events the backup has uploaded. */
@NullMarked
package io.flotilla.node.core.backup;

import org.jspecify.annotations.NullMarked;
