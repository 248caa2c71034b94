/**
 * The state machine of partitions, and the table of its commands. It joins the log and the features
 * that are built on it.
 */
@NullMarked
package io.flotilla.node.core.machine;

import org.jspecify.annotations.NullMarked;
