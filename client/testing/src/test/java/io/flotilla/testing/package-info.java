/** Tests of the test mode. Some of them run JUnit within JUnit. */
@NullMarked
package io.flotilla.testing;

import org.jspecify.annotations.NullMarked;
