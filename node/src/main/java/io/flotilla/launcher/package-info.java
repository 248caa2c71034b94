/**
 * Joins the server, the console and the command line into one program. {@code NodeMain} runs a node
 * as a process. {@code KafkaDescriber} reads a running Kafka for {@code flotilla migrate}.
 */
@NullMarked
package io.flotilla.launcher;

import org.jspecify.annotations.NullMarked;
