package io.flotilla.client.examples;

import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NackException;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.WorkOptions;
import io.flotilla.client.Worker;

/** Processes the topic "orders" in the work group "shipping", 50 events at a time. */
public final class WorkExample {

  private WorkExample() {}

  public static void main(String[] args) {
    try (FlotillaClient client = FlotillaClient.connect(args[0])) {
      // --8<-- [start:work]
      try (Worker worker = client.worker(WorkOptions.of("shipping", "orders").concurrency(50))) {
        Runtime.getRuntime().addShutdownHook(new Thread(worker::close));
        worker.run(event -> ship(event)); // Returns: ack. Throws: nack.
      }
      // --8<-- [end:work]
    }
  }

  private static void ship(ReceivedEvent event) {
    if (event.value() == null) {
      throw NackException.noRetry("the order is empty");
    }
    System.out.println(event + " " + event.valueText() + ", attempt " + event.deliveryAttempt());
  }
}
