/** Kafka's ACLs, passwords and quotas. Start with {@code AclMapping}. Runs on flotilla-call. */
@NullMarked
package io.flotilla.node.kafka.acl;

import org.jspecify.annotations.NullMarked;
