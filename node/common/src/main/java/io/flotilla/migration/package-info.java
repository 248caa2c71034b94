/**
 * The plan for a move from Kafka. The server's code makes it, and the command line carries it out.
 */
@NullMarked
package io.flotilla.migration;

import org.jspecify.annotations.NullMarked;
