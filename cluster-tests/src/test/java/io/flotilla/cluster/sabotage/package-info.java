/**
 * Fault injection inside a node's process: it crashes at a chosen step, or violates a chosen
 * guarantee. A Java agent weaves the faults into the classes of a node that a test starts. The
 * product has no switch, hook or class for this, so none of it is reachable in a release.
 */
@NullMarked
package io.flotilla.cluster.sabotage;

import org.jspecify.annotations.NullMarked;
