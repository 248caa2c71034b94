/** Formatting of numbers, untrusted text and file permission errors for display. */
@NullMarked
package io.flotilla.words;

import org.jspecify.annotations.NullMarked;
