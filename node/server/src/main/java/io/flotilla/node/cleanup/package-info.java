/**
 * Retention and compaction: a partition's leader decides what is due, and proposes the commands.
 * Layer 4.
 */
@NullMarked
package io.flotilla.node.cleanup;

import org.jspecify.annotations.NullMarked;
