/**
 * What a node measures of itself, for Prometheus; the only package that uses the metrics library.
 * Layer 0.
 */
@NullMarked
package io.flotilla.node.metrics;

import org.jspecify.annotations.NullMarked;
