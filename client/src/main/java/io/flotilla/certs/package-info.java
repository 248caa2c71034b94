/**
 * The certificate authority (CA) of a cluster: makes it, issues certificates of nodes, and checks
 * them. For nodes, the command line and the Java client. Start with {@code ClusterFile} and {@code
 * NodeTls}.
 */
@NullMarked
package io.flotilla.certs;

import org.jspecify.annotations.NullMarked;
