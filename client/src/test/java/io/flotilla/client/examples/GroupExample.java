package io.flotilla.client.examples;

import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupConsumer;
import io.flotilla.client.GroupOptions;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.StartPosition;
import java.time.Duration;
import java.util.List;

/** Processes the topic "orders" as one of "billing", until no more comes. Arguments: servers. */
public final class GroupExample {

  private GroupExample() {}

  public static void main(String[] args) {
    GroupOptions options =
        GroupOptions.builder()
            .group("billing")
            .topics("orders")
            .from(StartPosition.earliest())
            .build();
    try (FlotillaClient client = FlotillaClient.connect(args[0]);
        GroupConsumer consumer = client.join(options)) {
      while (consumer.process(Duration.ofSeconds(5), 100, GroupExample::print) > 0) {
        // Events are committed after print has returned. If it throws, they are delivered again.
      }
      System.out.println("next: " + consumer.positions());
    }
  }

  private static void print(List<ReceivedEvent> events) {
    for (ReceivedEvent event : events) {
      System.out.println(event + " " + event.keyText() + ": " + event.valueText());
    }
  }
}
