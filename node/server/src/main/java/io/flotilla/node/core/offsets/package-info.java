/**
 * The committed offsets of groups in a partition: their rows, and the commands that change them.
 */
@NullMarked
package io.flotilla.node.core.offsets;

import org.jspecify.annotations.NullMarked;
