/** What the soak test measures, how it plots that, and when it calls it growth. */
@NullMarked
package io.flotilla.cluster.soak;

import org.jspecify.annotations.NullMarked;
