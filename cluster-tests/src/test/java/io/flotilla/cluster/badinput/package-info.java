/** Tests that invalid and hostile requests get the right errors and do no harm. */
@NullMarked
package io.flotilla.cluster.badinput;

import org.jspecify.annotations.NullMarked;
