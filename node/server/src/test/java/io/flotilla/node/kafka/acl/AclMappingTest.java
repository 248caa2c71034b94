package io.flotilla.node.kafka.acl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.kafka.wire.acl.AclBindingFilter;
import io.flotilla.kafka.wire.acl.AclOperation;
import io.flotilla.kafka.wire.acl.AclPermissionType;
import io.flotilla.kafka.wire.message.CreateAclsRequestData.AclCreation;
import io.flotilla.kafka.wire.requests.CreateAclsRequest;
import io.flotilla.kafka.wire.resource.PatternType;
import io.flotilla.kafka.wire.resource.ResourceType;
import io.flotilla.node.broker.request.Denials;
import io.flotilla.node.kafka.acl.AclMapping.Held;
import io.flotilla.proto.types.v1.AccessRule;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Kafka's ACLs become rules with the same meaning, or are refused. */
class AclMappingTest {
  private static AclCreation acl(String text) {
    String[] words = text.split(" ", -1);
    return new AclCreation()
        .setPermissionType(AclPermissionType.valueOf(words[0]).code())
        .setPrincipal(words[1])
        .setHost(words[2])
        .setOperation(AclOperation.valueOf(words[3]).code())
        .setResourceType(ResourceType.valueOf(words[4]).code())
        .setResourcePatternType(PatternType.valueOf(words[5]).code())
        .setResourceName(words[6]);
  }

  @ParameterizedTest
  @CsvSource({
    "ALLOW User:ann * READ TOPIC LITERAL orders, ann allow read topic:orders",
    "DENY User:* * ALL TOPIC PREFIXED pay, * deny all topic:pay*",
    "ALLOW Role:ops * READ GROUP LITERAL *, role:ops allow read group:*",
    "ALLOW User:cert:app * WRITE TRANSACTIONAL_ID LITERAL tx, cert:app allow write producer:tx",
    "ALLOW User:ann * DESCRIBE TRANSACTIONAL_ID PREFIXED tx, ann allow describe producer:tx*",
    "ALLOW User:ann * ALTER_CONFIGS TOPIC LITERAL orders, ann allow alter_configs topic:orders",
    "ALLOW User:A@b * DESCRIBE_CONFIGS TOPIC LITERAL t, A@b allow describe_configs topic:t",
    "ALLOW User:a * ALTER_CONFIGS CLUSTER LITERAL kafka-cluster, a allow alter_configs cluster",
    "ALLOW User:a * CLUSTER_ACTION CLUSTER LITERAL kafka-cluster, a allow cluster_action cluster",
    "ALLOW User:CN=app * READ TOPIC LITERAL t, cert:CN=app allow read topic:t",
  })
  void anAclBecomesARuleThatItsOwnFilterFinds(String text, String expected) {
    Held held = AclMapping.rule(acl(text));

    assertThat(
            held.who() + (held.rule().getDeny() ? " deny " : " allow ") + Denials.text(held.rule()))
        .isEqualTo(expected);
    var binding = CreateAclsRequest.aclBinding(acl(text));
    assertThat(AclMapping.matching(held, binding.toFilter())).contains(binding);
    assertThat(AclMapping.matching(held, AclBindingFilter.ANY)).contains(binding);
    var other = CreateAclsRequest.aclBinding(acl(text).setOperation(AclOperation.DELETE.code()));
    assertThat(AclMapping.matching(held, other.toFilter())).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "DENY User:ann * IDEMPOTENT_WRITE CLUSTER LITERAL kafka-cluster, could never match",
    "DENY User:ann * DESCRIBE_CONFIGS TOPIC LITERAL t, could never match",
    "ALLOW User:CN=* * READ TOPIC LITERAL t, another name",
    "ALLOW User:file:root * READ TOPIC LITERAL t, another name",
    "ALLOW User:ann * ANY TOPIC LITERAL t, no rule means the same",
    "ALLOW User:ann 10.0.0.1 READ TOPIC LITERAL t, all hosts",
    "ALLOW User:ann * READ TOPIC LITERAL t*, PREFIXED",
    "ALLOW User:ann * READ TOPIC MATCH t, pattern type",
    "ALLOW User:ann * ALTER CLUSTER LITERAL other, kafka-cluster",
    "ALLOW User:ann * DESCRIBE DELEGATION_TOKEN LITERAL t, resource type",
    "ALLOW Group:ann * READ TOPIC LITERAL t, principal",
    "ALLOW User:role:ops * READ TOPIC LITERAL t, principal",
    "ANY User:ann * READ TOPIC LITERAL t, allow or deny",
  })
  void anAclWithoutAnEqualIsRefused(String text, String why) {
    assertThatThrownBy(() -> AclMapping.rule(acl(text))).hasMessageContaining(why);
  }

  @Test
  void theRightToOperateTheClusterIsListed() {
    var rule =
        AccessRule.newBuilder()
            .setOperation(Operation.OPERATION_CONFIGURE)
            .setResource(Resource.RESOURCE_CLUSTER);

    assertThat(AclMapping.matching(new Held("ann", rule.build()), AclBindingFilter.ANY))
        .map(acl -> acl.entry().operation())
        .contains(AclOperation.ALTER_CONFIGS);
  }
}
