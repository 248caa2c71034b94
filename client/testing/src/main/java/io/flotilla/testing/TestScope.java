package io.flotilla.testing;

import io.flotilla.client.Admin;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.NewTopic;
import io.flotilla.client.PartitionOffsetInfo;
import io.flotilla.client.Producer;
import io.flotilla.client.StartPosition;
import io.flotilla.client.TopicDescription;
import io.flotilla.proto.types.v1.ErrorReason;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The resources of one test method, or of the class-level methods of one class: a name prefix and
 * the injected objects. Thread-safe.
 */
final class TestScope {

  /** Larger than any response of a node. */
  private static final int MESSAGE_BYTES_MAX = 20 << 20;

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

  synchronized TopicHandle topic(String name, Topic wanted) {
    return topics.computeIfAbsent(name, unused -> open(name, wanted));
  }

  private TopicHandle open(String name, Topic wanted) {
    Admin admin = client().admin();
    Map<Integer, Long> ends = new HashMap<>();
    try {
      TopicDescription made =
          admin.createTopic(
              NewTopic.of(name, wanted.partitions()).withReplicationFactor(wanted.replicas()));
      cluster.topicCreated();
      IntStream.range(0, made.partitionCount()).forEach(partition -> ends.put(partition, 0L));
    } catch (FlotillaClientException e) {
      if (e.reason() != ErrorReason.ERROR_REASON_TOPIC_EXISTS) {
        throw e;
      }
      TopicDescription found = admin.describeTopic(name);
      requireSame(name + " exists with partitions", found.partitionCount(), wanted.partitions());
      requireSame(name + " exists with replicas", found.replicationFactor(), wanted.replicas());
      for (PartitionOffsetInfo end : admin.listOffsets(name, StartPosition.latest())) {
        ends.put(end.partition(), Objects.requireNonNull(end.offset()));
      }
    }
    return new TopicHandle(name, ends, client(), producer());
  }

  private static void requireSame(String what, int found, int wanted) {
    if (wanted != 0 && wanted != found) {
      throw new IllegalStateException(
          "%s = %d, not %d: use another name, or a fresh cluster".formatted(what, found, wanted));
    }
  }

  /** Closes the injected objects. Topics are kept, because deleting them is slow. */
  synchronized void close() {
    if (channel != null) {
      channel.shutdownNow();
    }
    if (client != null) {
      client.close();
    }
  }
}
