/**
 * The Java client behind its public API. Start with {@code ClientParts}, which creates everything.
 * Each subpackage depends only on earlier ones in this list: common, connection, admin, publish and
 * read, group. Only {@code io.flotilla.client} uses them, and they may change at any time.
 */
@NullMarked
package io.flotilla.client.internal;

import org.jspecify.annotations.NullMarked;
