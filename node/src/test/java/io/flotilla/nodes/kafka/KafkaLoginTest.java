package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.nodes.kafka.SecuredKafka.User;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How Kafka clients log in to a cluster that enforces security. */
class KafkaLoginTest {
  private static SecuredKafka cluster;
  private static User billing;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    cluster = new SecuredKafka(1, dir);
    cluster.nodes.flotilla("topic", "create", "orders", "payroll");
    billing = cluster.user("billing", "--publish", "orders");
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static Set<String> topics(Map<String, Object> settings) throws Exception {
    try (Admin admin = Admin.create(settings)) {
      return admin.listTopics().names().get();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"})
  void aUserSeesItsOwnTopicsAndAWrongTokenIsRefused(String mechanism) throws Exception {
    assertThat(topics(cluster.settings(billing, "sasl.mechanism", mechanism)))
        .containsExactly("orders");

    User wrong = new User("billing", billing.token() + "x");
    assertThatThrownBy(() -> topics(cluster.settings(wrong, "sasl.mechanism", mechanism)))
        .hasCauseInstanceOf(SaslAuthenticationException.class)
        .hasMessageContaining("token");
  }
}
