package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;

/** Gives Kafka's client a new token for each login by OAUTHBEARER. */
public final class BearerTokens implements AuthenticateCallbackHandler {
  private static volatile Supplier<String> tokens = () -> "";

  /** Lists the topics, which must include this one, until the client has logged in again. */
  public static void awaitSecondLogin(Admin admin, String topic, Duration atMost) {
    await()
        .atMost(atMost)
        .untilAsserted(
            () -> {
              assertThat(admin.listTopics().names().get()).contains(topic);
              assertThat(admin.metrics().values())
                  .filteredOn(
                      one -> one.metricName().name().equals("successful-reauthentication-total"))
                  .anyMatch(one -> (double) one.metricValue() > 0);
            });
  }

  /** Kafka creates this class by its name, so only one such client can be open at a time. */
  public static Admin admin(int port, String caPem, Supplier<String> source) {
    tokens = source;
    return Admin.create(
        Map.of(
            "bootstrap.servers",
            "127.0.0.1:" + port,
            "security.protocol",
            "SASL_SSL",
            "ssl.truststore.type",
            "PEM",
            "ssl.truststore.certificates",
            caPem,
            "sasl.mechanism",
            "OAUTHBEARER",
            "sasl.login.callback.handler.class",
            BearerTokens.class,
            "sasl.jaas.config",
            OAuthBearerLoginModule.class.getName() + " required;"));
  }

  private record Token(Set<String> scope, long lifetimeMs, String principalName, Long startTimeMs)
      implements OAuthBearerToken {
    @Override
    public String value() {
      return tokens.get();
    }
  }

  @Override
  public void configure(
      Map<String, ?> settings, String mechanism, List<AppConfigurationEntry> jaas) {}

  @Override
  public void handle(Callback[] callbacks) {
    long now = System.currentTimeMillis();
    for (Callback each : callbacks) {
      if (each instanceof OAuthBearerTokenCallback wanted) {
        wanted.token(new Token(Set.of(), now + 3_600_000, "any", now));
      }
    }
  }

  @Override
  public void close() {}
}
