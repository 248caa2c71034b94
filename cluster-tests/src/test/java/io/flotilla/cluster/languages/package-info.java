/**
 * Tests for users who generate their own stubs: the protocol, and the examples in each language.
 */
@NullMarked
package io.flotilla.cluster.languages;

import org.jspecify.annotations.NullMarked;
