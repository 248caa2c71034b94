package com.example.orders;

import static io.flotilla.proto.types.v1.Operation.OPERATION_READ;
import static io.flotilla.proto.types.v1.Operation.OPERATION_WRITE;
import static io.flotilla.proto.types.v1.Resource.RESOURCE_GROUP;
import static io.flotilla.proto.types.v1.Resource.RESOURCE_TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.doThrow;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.verifyNoMoreInteractions;

import io.flotilla.client.AccessRule;
import io.flotilla.client.Admin;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.testing.FlotillaCluster;
import io.flotilla.testing.FlotillaExtension;
import io.flotilla.testing.Group;
import io.flotilla.testing.GroupHandle;
import io.flotilla.testing.Topic;
import io.flotilla.testing.TopicHandle;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.http.MediaType;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.bean.override.mockito.MockitoSpyBean;
import org.springframework.test.web.servlet.client.RestTestClient;
import tools.jackson.databind.json.JsonMapper;

/** Runs the service against a real secured node, as a user with only the rights that it needs. */
@SpringBootTest(
    webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
    properties = "flotilla.unhealthy-after=0s")
@DirtiesContext // Stops the service while the node still runs.
class OrdersApplicationTest {

  private static final Duration SOON = Duration.ofSeconds(30);
  private static final Order BOOKS = new Order("o-1", "ada", 1999);
  private static final String BOOKS_JSON = "{\"id\":\"o-1\",\"customer\":\"ada\",\"cents\":1999}";
  private static final AccessRule WRITE =
      new AccessRule(OPERATION_WRITE, RESOURCE_TOPIC, "orders", false);

  private static String token;

  // --8<-- [start:properties]
  @RegisterExtension static final FlotillaExtension flotilla = FlotillaExtension.nodes(1).secure();

  @DynamicPropertySource
  static void properties(DynamicPropertyRegistry registry) {
    registry.add("flotilla.servers", flotilla::servers);
    registry.add("flotilla.ca", () -> flotilla.cluster().caFile().toString());
    registry.add("flotilla.token", () -> token);
  }

  // --8<-- [end:properties]

  @MockitoSpyBean private Billing billing;
  private RestTestClient http;
  private TopicHandle orders;
  private GroupHandle group;

  @BeforeAll
  static void createTheTopicAndTheUser(
      FlotillaClient admin,
      @Topic(value = "orders", partitions = 2) TopicHandle orders,
      @Topic("failed-orders") TopicHandle failed) {
    List<AccessRule> rules =
        List.of(
            WRITE,
            new AccessRule(OPERATION_WRITE, RESOURCE_TOPIC, "failed-orders", false),
            new AccessRule(OPERATION_READ, RESOURCE_TOPIC, "orders", false),
            new AccessRule(OPERATION_READ, RESOURCE_GROUP, "billing", false));
    token = admin.access().createUser("shop", List.of(), rules);
  }

  @BeforeEach
  void theServiceIsHealthy(
      @LocalServerPort int port,
      @Topic("orders") TopicHandle orders,
      @Group("billing") GroupHandle group) {
    this.http = RestTestClient.bindToServer().baseUrl("http://localhost:" + port).build();
    this.orders = orders;
    this.group = group;
    awaitHealth("UP");
  }

  @Test
  void anOrderIsStoredAsJsonBilledAndCounted() {
    double acknowledged = metric("flotilla.producer.events.acknowledged");
    double processed = metric("flotilla.consumer.handler?tag=outcome:processed");

    post(BOOKS_JSON).expectStatus().isOk().expectBody().jsonPath("$.topic").isEqualTo("orders");

    ReceivedEvent stored = orders.awaitEvents(1, SOON).get(0);
    assertThat(stored.keyText()).isEqualTo("ada");
    assertThat(stored.valueText()).isEqualTo(BOOKS_JSON);
    group.awaitCaughtUp(SOON);
    verify(billing).bill(BOOKS);
    assertThat(metric("flotilla.producer.events.acknowledged")).isEqualTo(acknowledged + 1);
    assertThat(metric("flotilla.consumer.handler?tag=outcome:processed")).isEqualTo(processed + 1);
  }

  @Test
  void anOrderIsBilledAgainAfterAFailure() {
    doThrow(new IllegalStateException("on purpose")).doCallRealMethod().when(billing).bill(BOOKS);

    orders.publish("ada", BOOKS_JSON);

    group.awaitCaughtUp(SOON);
    verify(billing, times(2)).bill(BOOKS);
  }

  @Test
  void whatIsNotAnOrderIsRejectedOrDeadLettered(@Topic("failed-orders") TopicHandle failed) {
    post("{\"id\":\"o-2\",\"cents\":1}").expectStatus().isBadRequest();

    orders.publish("ada", "not JSON");
    orders.publish("ada", "null");
    orders.publish(Event.tombstone("ada"));
    orders.publish("ada", BOOKS_JSON);

    group.awaitCaughtUp(SOON);
    verify(billing).bill(BOOKS);
    verifyNoMoreInteractions(billing);
    assertThat(failed.awaitEvents(3, SOON))
        .extracting(ReceivedEvent::valueText)
        .containsExactly("not JSON", "null", null);
  }

  @Test
  void theCallerLearnsThatAnOrderIsNotStored(FlotillaClient admin) {
    admin.access().changeRules("shop", List.of(), List.of(WRITE));
    try {
      post(BOOKS_JSON)
          .expectStatus()
          .isEqualTo(503)
          .expectBody()
          .jsonPath("$.detail")
          .isEqualTo("The order is not stored.");
      assertThat(orders.events()).isEmpty();
    } finally {
      admin.access().changeRules("shop", List.of(WRITE), List.of());
    }
  }

  @Test
  void theServiceIsDownWhileTheClusterIs(FlotillaCluster cluster) {
    cluster.node(1).kill();
    awaitHealth("DOWN");

    cluster.node(1).start();
    awaitHealth("UP");
    post(BOOKS_JSON).expectStatus().isOk();
    group.awaitCaughtUp(SOON);
  }

  /** After SIGTERM, Spring stops the beans in the same way before it closes them. */
  @Test
  @DirtiesContext
  void aShutdownFinishesTheOrderAcknowledgesItAndLeavesTheGroup(
      @Autowired ConfigurableApplicationContext context,
      @Autowired BillingWorker worker,
      Admin admin) {
    CompletableFuture<Void> begun = new CompletableFuture<>();
    doAnswer(
            call -> {
              begun.complete(null);
              await().atMost(SOON).until(() -> !worker.isRunning());
              return call.callRealMethod();
            })
        .when(billing)
        .bill(BOOKS);
    orders.publish("ada", BOOKS_JSON);
    assertThat(begun).succeedsWithin(SOON);
    assertThat(group.lag()).isOne();

    context.stop();

    assertThat(admin.describeGroup("billing").members()).isEmpty();
    assertThat(group.lag()).isZero();
    verify(billing).bill(BOOKS);
  }

  private RestTestClient.ResponseSpec post(String json) {
    return http.post().uri("/orders").contentType(MediaType.APPLICATION_JSON).body(json).exchange();
  }

  private RestTestClient.BodyContentSpec actuator(String path) {
    return http.get().uri("/actuator/" + path).exchange().expectBody();
  }

  private void awaitHealth(String status) {
    await()
        .atMost(SOON)
        .untilAsserted(
            () ->
                actuator("health").jsonPath("$.components.billingWorker.status").isEqualTo(status));
  }

  private double metric(String name) {
    byte[] body = actuator("metrics/" + name).returnResult().getResponseBody();
    return JsonMapper.shared().readTree(body).at("/measurements/0/value").asDouble();
  }
}
