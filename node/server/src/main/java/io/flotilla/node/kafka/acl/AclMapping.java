package io.flotilla.node.kafka.acl;

import io.flotilla.kafka.wire.acl.AccessControlEntry;
import io.flotilla.kafka.wire.acl.AclBinding;
import io.flotilla.kafka.wire.acl.AclBindingFilter;
import io.flotilla.kafka.wire.acl.AclOperation;
import io.flotilla.kafka.wire.acl.AclPermissionType;
import io.flotilla.kafka.wire.message.CreateAclsRequestData.AclCreation;
import io.flotilla.kafka.wire.resource.PatternType;
import io.flotilla.kafka.wire.resource.ResourcePattern;
import io.flotilla.kafka.wire.resource.ResourceType;
import io.flotilla.node.model.AccessChecks;
import io.flotilla.node.model.FeatureLevel;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.types.v1.AccessRule;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import java.util.Optional;

/**
 * Converts between Kafka's ACLs and our rules. They have the same numbers, but 11 is ALTER_CONFIGS
 * in Kafka, and here it allows removing nodes. An ACL without an equal is rejected with
 * INVALID_ARGUMENT. Pure.
 */
public final class AclMapping {
  private static final String ANY = "*";
  private static final String CLUSTER = "kafka-cluster";
  private static final String USER = "User:";
  private static final String ROLE = "Role:";
  private static final String OUR_ROLE = "role:";

  /**
   * A rule and its holder.
   *
   * @param who as in {@code AlterUserRequest.name}
   */
  public record Held(String who, AccessRule rule) {}

  private AclMapping() {}

  /** The rule for an ACL. */
  public static Held rule(AclCreation acl) {
    String who = who(acl.principal());
    if (!acl.host().equals(ANY)) {
      throw FlotillaException.invalid(
          "rules apply to all hosts: the host must be *. Restrict addresses with a firewall");
    }
    AclPermissionType permission = AclPermissionType.fromCode(acl.permissionType());
    if (permission != AclPermissionType.ALLOW && permission != AclPermissionType.DENY) {
      throw FlotillaException.invalid("an ACL must allow or deny");
    }
    ResourceType type = ResourceType.fromCode(acl.resourceType());
    Resource resource = Resource.forNumber(type.code());
    if (resource == null || resource == Resource.RESOURCE_UNSPECIFIED) {
      throw FlotillaException.invalid("there are no rules for the resource type " + type);
    }
    String name = name(type, PatternType.fromCode(acl.resourcePatternType()), acl.resourceName());
    AclOperation asked = AclOperation.fromCode(acl.operation());
    Operation operation =
        asked == AclOperation.ALTER_CONFIGS
            ? Operation.OPERATION_ALTER_CONFIGS
            : Operation.forNumber(asked.code());
    if (operation == null) {
      throw FlotillaException.invalid("no rule means the same as " + asked + " on a " + type);
    }
    AccessRule rule =
        AccessRule.newBuilder()
            .setOperation(operation)
            .setResource(resource)
            .setName(name)
            .setDeny(permission == AclPermissionType.DENY)
            .build();
    AccessChecks.check(rule, FeatureLevel.newest());
    return new Held(who, rule);
  }

  private static String who(String principal) {
    if (principal.startsWith(ROLE)) {
      return OUR_ROLE + principal.substring(ROLE.length());
    }
    if (!principal.startsWith(USER) || principal.startsWith(USER + OUR_ROLE)) {
      throw FlotillaException.invalid("a principal is User:NAME, User:* or Role:NAME");
    }
    String name = principal.substring(USER.length());
    boolean many = name.equals(ANY) || name.matches("(oidc|cert|k8s):.*\\*");
    return many ? name : Principals.user(name);
  }

  private static String name(ResourceType type, PatternType pattern, String name) {
    boolean literal = pattern == PatternType.LITERAL;
    if (type == ResourceType.CLUSTER) {
      if (!literal || !name.equals(CLUSTER)) {
        throw FlotillaException.invalid("the cluster has the literal name " + CLUSTER);
      }
      return "";
    }
    if (!literal && pattern != PatternType.PREFIXED) {
      throw FlotillaException.invalid("the pattern type must be LITERAL or PREFIXED");
    }
    if (name.isEmpty() || (name.contains(ANY) && !(literal && name.equals(ANY)))) {
      throw FlotillaException.invalid(
          "a name must be *, or have characters other than *; for a prefix use the pattern"
              + " type PREFIXED");
    }
    return literal ? name : name + ANY;
  }

  /** The rule as an ACL, if it matches the filter. */
  static Optional<AclBinding> matching(Held held, AclBindingFilter filter) {
    AccessRule rule = held.rule;
    ResourceType type = ResourceType.fromCode((byte) rule.getResourceValue());
    AclOperation operation =
        rule.getOperation() == Operation.OPERATION_ALTER_CONFIGS
            ? AclOperation.ALTER_CONFIGS
            : AclOperation.fromCode((byte) rule.getOperationValue());
    String name = type == ResourceType.CLUSTER ? CLUSTER : rule.getName();
    ResourcePattern pattern =
        name.endsWith(ANY) && !name.equals(ANY)
            ? new ResourcePattern(type, name.substring(0, name.length() - 1), PatternType.PREFIXED)
            : new ResourcePattern(type, name, PatternType.LITERAL);
    boolean byOurName = (USER + held.who).equals(filter.entryFilter().principal());
    String principal =
        held.who.startsWith(OUR_ROLE)
            ? ROLE + held.who.substring(OUR_ROLE.length())
            : USER + (byOurName ? held.who : Principals.shown(held.who));
    AclPermissionType permission =
        rule.getDeny() ? AclPermissionType.DENY : AclPermissionType.ALLOW;
    return Optional.of(
            new AclBinding(pattern, new AccessControlEntry(principal, ANY, operation, permission)))
        .filter(filter::matches);
  }
}
