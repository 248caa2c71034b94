/** Tests against real processes, one class per scenario. Runs on JUnit's thread. */
@NullMarked
package io.flotilla.cluster;

import org.jspecify.annotations.NullMarked;
