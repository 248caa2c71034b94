package io.flotilla.testing;

import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.StartPosition;
import io.flotilla.client.SubscribeOptions;
import io.flotilla.client.Subscriber;
import io.flotilla.client.TopicDescription;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The resources of one test method, or of the class-level methods of one class: a name prefix and
 * the injected objects. Thread-safe.
 */
final class TestScope {

  /** Larger than any response of a node. */
  private static final int MESSAGE_BYTES_MAX = 16 << 20;

  private final FlotillaCluster cluster;
  private final TestNames names;
  private final Map<String, TopicHandle> topics = new LinkedHashMap<>();
  private @Nullable FlotillaClient client;
  private @Nullable Producer producer;
  private @Nullable ManagedChannel channel;

  TestScope(FlotillaCluster cluster, TestNames names) {
    this.cluster = cluster;
    this.names = names;
  }

  FlotillaCluster cluster() {
    return cluster;
  }

  TestNames names() {
    return names;
  }

  synchronized FlotillaClient client() {
    if (client == null) {
      client = cluster.client();
    }
    return client;
  }

  synchronized Producer producer() {
    if (producer == null) {
      producer = client().producer();
    }
    return producer;
  }

  synchronized ManagedChannel channel() {
    if (channel == null) {
      channel =
          Grpc.newChannelBuilder(cluster.node(1).server(), cluster.credentials())
              .maxInboundMessageSize(MESSAGE_BYTES_MAX)
              .build();
    }
    return channel;
  }

  synchronized TopicHandle topic(String shortName, Topic wanted) {
    return topics.computeIfAbsent(
        shortName,
        name -> {
          TopicDescription made =
              client()
                  .admin()
                  .createTopic(
                      NewTopic.of(names.topic(name), wanted.partitions())
                          .withReplicationFactor(wanted.replicas()));
          cluster.topicCreated();
          return new TopicHandle(made.name(), wanted.partitions(), client(), producer());
        });
  }

  GroupHandle group(String shortName) {
    return new GroupHandle(names.group(shortName), client().admin());
  }

  Subscriber reader(TopicHandle topic) {
    return client()
        .subscribe(
            SubscribeOptions.builder().topic(topic.name()).from(StartPosition.earliest()).build());
  }

  /** Closes the injected objects. Topics are kept, because no other test uses their names. */
  synchronized void close() {
    if (channel != null) {
      channel.shutdownNow();
    }
    if (client != null) {
      client.close();
    }
  }
}
