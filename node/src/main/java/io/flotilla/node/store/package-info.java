/**
 * The interface of the ordered key-value store. Layer 0, pure. Table lists the column families. The
 * two implementations are store.MemoryStore and store.rocks.
 */
@NullMarked
package io.flotilla.node.store;

import org.jspecify.annotations.NullMarked;
