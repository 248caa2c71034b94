/**
 * The output layer of all commands: tables, JSON and lines of JSON. The JSON is derived from the
 * records that commands return.
 */
@NullMarked
package io.flotilla.cli.output;

import org.jspecify.annotations.NullMarked;
