/**
 * Keeps one caller from exhausting the node: counts each caller's memory, connections and CPU time,
 * and limits the largest when they run out. Independent of the protocol. Start with {@link
 * io.flotilla.node.budget.Budget}. Layer 0.
 */
@NullMarked
package io.flotilla.node.budget;

import org.jspecify.annotations.NullMarked;
