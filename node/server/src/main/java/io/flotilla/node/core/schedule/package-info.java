/** The scheduled events of a partition: their rows, and the commands that change them. */
@NullMarked
package io.flotilla.node.core.schedule;

import org.jspecify.annotations.NullMarked;
