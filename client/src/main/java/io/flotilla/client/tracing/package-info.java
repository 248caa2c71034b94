/**
 * OpenTelemetry spans for the events that a client publishes and processes. Needs {@code
 * io.opentelemetry:opentelemetry-api} on the class path; the rest of the client does not.
 */
@NullMarked
package io.flotilla.client.tracing;

import org.jspecify.annotations.NullMarked;
