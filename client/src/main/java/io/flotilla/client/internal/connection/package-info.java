/**
 * Connections to the nodes: the known servers, partition leaders, calls, errors and retry backoff.
 * Start with {@code ClusterConnection}.
 */
@NullMarked
package io.flotilla.client.internal.connection;

import org.jspecify.annotations.NullMarked;
