/**
 * How much a user may use of this node: counts calls, streams and bytes, refuses calls and delays
 * streams. Start with {@code Quotas}.
 */
@NullMarked
package io.flotilla.node.grpc.quota;

import org.jspecify.annotations.NullMarked;
