/** Carries commands to the leaders of partitions, on this node or on others. */
@NullMarked
package io.flotilla.node.broker.command;

import org.jspecify.annotations.NullMarked;
