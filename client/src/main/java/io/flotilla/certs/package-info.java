/**
 * The certificate authority (CA) of a cluster: creates the CA, and issues and verifies node
 * certificates. For nodes, the command line and the Java client. Start with {@code ClusterFile} and
 * {@code NodeTls}.
 */
@NullMarked
package io.flotilla.certs;

import org.jspecify.annotations.NullMarked;
