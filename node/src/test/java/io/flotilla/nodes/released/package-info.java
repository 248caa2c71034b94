/** Data folders and buckets that releases wrote, the tests that open them, and their writer. */
@NullMarked
package io.flotilla.nodes.released;

import org.jspecify.annotations.NullMarked;
