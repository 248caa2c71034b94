/** {@code flotilla scheduled}: events that are published later. */
@NullMarked
package io.flotilla.cli.scheduled;

import org.jspecify.annotations.NullMarked;
