/**
 * Runs tests against real nodes in the test process. Put {@link io.flotilla.testing.FlotillaTest}
 * on a class, and declare what its methods need as parameters.
 */
@NullMarked
package io.flotilla.testing;

import org.jspecify.annotations.NullMarked;
