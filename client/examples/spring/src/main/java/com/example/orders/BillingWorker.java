package com.example.orders;

import io.flotilla.client.ConsumerHealth;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Handler;
import io.flotilla.client.NackException;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.WorkOptions;
import io.flotilla.client.Worker;
import io.flotilla.client.metrics.ClientMetrics;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.context.SmartLifecycle;
import org.springframework.stereotype.Component;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/** Bills orders as a member of a work group, and reports whether it can. */
@Component
class BillingWorker implements SmartLifecycle, HealthIndicator {

  private final FlotillaClient client;
  private final FlotillaProperties properties;
  private final Billing billing;
  private final JsonMapper json;
  private final ClientMetrics metrics;
  private volatile @Nullable Worker worker;

  BillingWorker(
      FlotillaClient client,
      FlotillaProperties properties,
      Billing billing,
      JsonMapper json,
      MeterRegistry registry) {
    this.client = client;
    this.properties = properties;
    this.billing = billing;
    this.json = json;
    this.metrics = ClientMetrics.of(registry, "billing");
  }

  // --8<-- [start:work]
  @Override
  public void start() {
    Worker member =
        client.worker(
            WorkOptions.of(properties.group(), properties.topic())
                .concurrency(20)
                .deadLetterTopic(properties.deadLetterTopic())
                .closeTimeout(Duration.ofSeconds(20))); // Kubernetes kills a pod after 30 s.
    worker = member;
    Handler<ReceivedEvent, RuntimeException> handler = metrics.bind(member).timed(this::handle);
    new Thread(() -> member.run(handler), "billing").start();
  }

  private void handle(ReceivedEvent event) {
    Order order;
    try {
      order = json.readValue(Objects.requireNonNullElse(event.value(), new byte[0]), Order.class);
    } catch (JacksonException e) {
      throw NackException.noRetry("not an order: " + e.getOriginalMessage());
    }
    if (order == null) {
      throw NackException.noRetry("not an order: null");
    }
    billing.bill(order); // If this throws, the order is retried.
  }

  // --8<-- [end:work]

  /** Waits for the running handlers and their acks, and leaves the group. */
  @Override
  public void stop() {
    Worker member = worker;
    worker = null;
    try (metrics) {
      if (member != null) {
        member.close();
      }
    }
  }

  @Override
  public boolean isRunning() {
    return worker != null;
  }

  @Override
  public Health health() {
    Worker member = worker;
    if (member == null) {
      return Health.outOfService().build();
    }
    ConsumerHealth now = member.health();
    Status status =
        switch (now.state()) {
          case WORKING -> Status.UP;
          case STARTING -> Status.OUT_OF_SERVICE;
          case RETRYING ->
              now.duration().compareTo(properties.unhealthyAfter()) < 0 ? Status.UP : Status.DOWN;
          default -> Status.DOWN;
        };
    return Health.status(status)
        .withDetail("state", now.state())
        .withDetail("problem", now.problem())
        .build();
  }
}
