package io.flotilla.client.examples;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupConsumer;
import io.flotilla.client.GroupOptions;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.StartPosition;
import java.time.Duration;
import java.util.List;

public class Orders {
  public static void main(String[] args) {
    String servers = args.length > 0 ? args[0] : "localhost:9095";
    GroupOptions billing =
        GroupOptions.builder()
            .group("billing")
            .topics("orders")
            .from(StartPosition.earliest())
            .build();
    try (FlotillaClient client = FlotillaClient.connect(servers);
        Producer producer = client.producer()) {
      client.admin().createTopics(List.of(NewTopic.of("orders", 1))); // Unless it exists.

      // publish() returns a future, which completes when a majority has the event on disk.
      System.out.println(producer.publish("orders", Event.of("customer-7", "two books")).join());

      try (GroupConsumer consumer = client.join(billing)) {
        // Events are committed after print has returned. If it throws, they are delivered again.
        consumer.process(Duration.ofSeconds(10), 1_000, Orders::print);
      }
    }
  }

  static void print(List<ReceivedEvent> events) {
    for (ReceivedEvent event : events) {
      System.out.println(event + " " + event.keyText() + ": " + event.valueText());
    }
  }
}
