/** Checks a history: no acknowledged event is lost, none is duplicated, and order holds. Pure. */
@NullMarked
package io.flotilla.cluster.check;

import org.jspecify.annotations.NullMarked;
