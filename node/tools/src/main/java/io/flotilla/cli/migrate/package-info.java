/** {@code flotilla migrate}: the move from Kafka. */
@NullMarked
package io.flotilla.cli.migrate;

import org.jspecify.annotations.NullMarked;
