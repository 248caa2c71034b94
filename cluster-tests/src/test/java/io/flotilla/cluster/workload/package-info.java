/** Clients that write and read under load and record every response. */
@NullMarked
package io.flotilla.cluster.workload;

import org.jspecify.annotations.NullMarked;
