/** Workers of work groups: their leases, handlers and answers. Start with {@code LeasingWorker}. */
@NullMarked
package io.flotilla.client.internal.work;

import org.jspecify.annotations.NullMarked;
