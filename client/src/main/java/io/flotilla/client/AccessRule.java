package io.flotilla.client;

import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;

/**
 * Allows or denies an operation on a resource. Anything that no rule allows is denied, and a deny
 * rule wins over an allow rule.
 *
 * @param operation the operation
 * @param resource the type of resource
 * @param name of the resource; a trailing * matches all names with that prefix; empty for the
 *     cluster
 * @param deny true for a deny rule
 */
public record AccessRule(Operation operation, Resource resource, String name, boolean deny) {}
