/**
 * The Java client. {@link io.flotilla.client.FlotillaClient} is the entry point. The objects that
 * it returns are thread-safe unless their own comment says otherwise.
 *
 * <p><b>Compatibility.</b> A program keeps working with later versions if it uses only this
 * package, {@code metrics}, {@code tracing}, and the messages and enums of the protocol that they
 * name. Other packages in the client's jars may change at any time. Later versions may add:
 *
 * <ul>
 *   <li>components to a record. Its earlier constructors stay, but record patterns stop compiling.
 *       Create options with their builders.
 *   <li>methods to an interface. Implement only {@code Handler}, {@code GroupListener}, {@code
 *       WorkListener} and {@code PartitionVerification.Progress}, which get no new abstract
 *       methods.
 *   <li>constants to an enum, and cases to {@code StartPosition}. Give each switch a default.
 * </ul>
 *
 * <p>The texts of messages, descriptions and {@code toString} may change.
 */
@NullMarked
package io.flotilla.client;

import org.jspecify.annotations.NullMarked;
