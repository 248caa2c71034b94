/**
 * The Java client. {@link io.flotilla.client.FlotillaClient} is the entry point. The objects that
 * it returns are thread-safe unless their own comment says otherwise. Applications must not import
 * {@code internal}.
 */
@NullMarked
package io.flotilla.client;

import org.jspecify.annotations.NullMarked;
