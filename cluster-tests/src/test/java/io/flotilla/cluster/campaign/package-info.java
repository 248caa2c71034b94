/**
 * The fault injection campaign: scenarios that inject faults into a cluster under all kinds of
 * client load, and check the results. JUnit runs each for a minute. cluster-tests/run-campaign runs
 * them for hours.
 */
@NullMarked
package io.flotilla.cluster.campaign;

import org.jspecify.annotations.NullMarked;
