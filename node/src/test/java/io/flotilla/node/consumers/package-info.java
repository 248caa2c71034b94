/** The applications and the judge of {@code SeededClientTest}. */
@NullMarked
package io.flotilla.node.consumers;

import org.jspecify.annotations.NullMarked;
