/** Logins by SASL: the two APIs, and the mechanisms. Start with {@code Sasl}. */
@NullMarked
package io.flotilla.node.kafka.login;

import org.jspecify.annotations.NullMarked;
