/**
 * Tests the Helm chart without Kubernetes: what it renders, and whether that is valid for
 * Kubernetes.
 */
@NullMarked
package io.flotilla.cluster.chart;

import org.jspecify.annotations.NullMarked;
