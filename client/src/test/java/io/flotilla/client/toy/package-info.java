/**
 * A fake in-memory cluster that implements the protocol over real connections. It tracks sequences
 * and offsets, and fails on request. For tests of the client alone.
 */
@NullMarked
package io.flotilla.client.toy;

import org.jspecify.annotations.NullMarked;
