/** Kafka requests as calls: parsing, order, accounts and errors. Start with {@code Connection}. */
@NullMarked
package io.flotilla.node.kafka.call;

import org.jspecify.annotations.NullMarked;
