/**
 * Measures the figures that the README and the release notes quote. Run by {@code
 * cluster-tests/figures}. Not a test.
 */
@NullMarked
package io.flotilla.cluster.figures;

import org.jspecify.annotations.NullMarked;
