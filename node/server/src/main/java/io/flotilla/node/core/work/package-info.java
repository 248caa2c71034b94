/** The state of work groups in a partition: which events are open, leased or failing. */
@NullMarked
package io.flotilla.node.core.work;

import org.jspecify.annotations.NullMarked;
