package io.flotilla.client.examples;

import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupConsumer;
import io.flotilla.client.GroupOptions;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.StartPosition;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Works on events of "orders" in parallel, also of one partition, and commits when all that it took
 * are done. Arguments: servers.
 */
public final class ParallelExample {

  private ParallelExample() {}

  public static void main(String[] args) {
    GroupOptions options =
        GroupOptions.builder()
            .group("shipping")
            .topics("orders")
            .from(StartPosition.earliest())
            .build();
    ExecutorService threads = Executors.newFixedThreadPool(8);
    try (FlotillaClient client = FlotillaClient.connect(args[0]);
        GroupConsumer consumer = client.join(options)) {
      int processed;
      do { // If one event fails, join() throws, and all events of that call are delivered again.
        processed =
            consumer.process(
                Duration.ofSeconds(5),
                100,
                events ->
                    CompletableFuture.allOf(
                            events.stream()
                                .map(
                                    event ->
                                        CompletableFuture.runAsync(() -> process(event), threads))
                                .toArray(CompletableFuture[]::new))
                        .join());
      } while (processed > 0);
    } finally {
      threads.shutdown();
    }
  }

  private static void process(ReceivedEvent event) {
    System.out.println("processed " + event);
  }
}
