/**
 * A deterministic simulation of the pure state machines on an ideal Raft, with one thread and one
 * schedule. A few nodes crash, lag and are rebuilt, clients retry, and every guarantee is checked.
 * A schedule is a list of steps that stays valid when steps are removed, so a failing one can be
 * shrunk.
 */
@NullMarked
package io.flotilla.node.simulation;

import org.jspecify.annotations.NullMarked;
