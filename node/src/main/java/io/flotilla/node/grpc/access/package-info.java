/**
 * Who calls, and what they may do: finds out the caller by certificate or token, checks each call
 * by the table in {@code Permissions}, and manages users. Also sets up TLS on the client port, and
 * has both sides of join tokens. Start with {@code Authentication}.
 */
@NullMarked
package io.flotilla.node.grpc.access;

import org.jspecify.annotations.NullMarked;
