/** The {@code work} command: runs a program for each event of a work group. */
@NullMarked
package io.flotilla.cli.work;

import org.jspecify.annotations.NullMarked;
