package io.flotilla.node.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupConsumer;
import io.flotilla.client.GroupOptions;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.StartPosition;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group member that reads the events of a {@link SteadyPublisher}. It joins when it
 * first reads, and stays in the group until it is closed. Confined to the test's thread.
 */
final class SteadyMember implements AutoCloseable {

  private final FlotillaClient client;
  private final GroupOptions options;
  private final Set<String> received = new HashSet<>();
  private @Nullable GroupConsumer consumer;

  /** The member connects to node 1, with TLS. */
  SteadyMember(SecuredNodes nodes, String... topics) {
    client =
        FlotillaClient.builder(nodes.server(1))
            .routeToLeaders(false)
            .trust(nodes.file)
            .token(nodes::adminToken)
            .build();
    options =
        GroupOptions.builder()
            .group("steady")
            .topics(topics)
            .from(StartPosition.earliest())
            .build();
  }

  /** Reads until it has every event that was acknowledged so far. */
  void catchUpWith(SteadyPublisher load) {
    List<String> all =
        IntStream.range(0, load.acknowledged()).mapToObj(i -> load.topic() + " " + i).toList();
    await()
        .pollInSameThread()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> assertThat(poll()).containsAll(all));
  }

  private Set<String> poll() {
    if (consumer == null) {
      consumer = client.join(options);
    }
    for (ReceivedEvent event : consumer.poll(Duration.ofMillis(100))) {
      received.add(event.topic() + " " + event.valueText());
    }
    return received;
  }

  @Override
  public void close() {
    try (client) {
      if (consumer != null) {
        consumer.close();
      }
    }
  }
}
