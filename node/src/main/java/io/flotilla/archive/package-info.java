/** Runs nodes and a client once in one process, so that Java can archive the classes of a node. */
@NullMarked
package io.flotilla.archive;

import org.jspecify.annotations.NullMarked;
