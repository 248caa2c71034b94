/**
 * Unmodified programs of Kafka's ecosystem, run as processes against Flotilla at night. Maven
 * fetches them by the poms in {@code cluster-tests/src/test/kafka}.
 */
@NullMarked
package io.flotilla.cluster.ecosystem;

import org.jspecify.annotations.NullMarked;
