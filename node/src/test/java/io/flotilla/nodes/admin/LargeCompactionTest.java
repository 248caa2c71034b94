package io.flotilla.nodes.admin;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.Hashing;
import com.google.common.util.concurrent.RateLimiter;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerOptions;
import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.config.ConfigLoader;
import io.flotilla.node.model.PartitionId;
import io.flotilla.nodes.fixture.LocalCluster;
import io.flotilla.proto.state.v1.CompactionState;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compacts millions of keys, while another topic of the same Raft group takes single events. It
 * prints the figures of the performance page. {@code -Dflotilla.keys=5,20} sets the millions.
 */
@Tag("campaign")
class LargeCompactionTest {
  @Test
  void spaceIsFreedBeforeAllIsReadAndTheNeighbourGoesOn(@TempDir Path dir) throws Exception {
    List<ClusterNode> self = LocalCluster.addresses(1);
    Map<String, String> settings =
        Map.of(
            "FLOTILLA_NODE_ID",
            "1",
            "FLOTILLA_NODE_DIR",
            dir.toString(),
            "FLOTILLA_CLUSTER_NODES",
            self.get(0).toString(),
            "FLOTILLA_PARTITIONS_GROUPS_PER_NODE",
            "1",
            "FLOTILLA_TOPICS_CLEANUP_INTERVAL",
            "200ms");
    try (LocalCluster cluster =
            LocalCluster.of(self, any -> ConfigLoader.read(null, settings).config());
        FlotillaClient client = FlotillaClient.connect(cluster.servers().get(0));
        Producer producer =
            client.producer(ProducerOptions.builder().batchBytes(32 << 10).build())) {
      cluster.flotilla(0, "topic", "create", "neighbour", "--partitions", "1");
      for (String millions : System.getProperty("flotilla.keys", "3").split(",", -1)) {
        compact(Integer.parseInt(millions) * 1_000_000, cluster, producer);
      }
    }
  }

  /** The keys are in random order, and a quarter of them is written twice. */
  private static void compact(int keys, LocalCluster cluster, Producer producer) {
    String topic = "keys-" + keys;
    cluster.flotilla(0, "topic", "create", topic, "--partitions", "1");
    for (int i = 0; i < keys; i++) {
      var unused = producer.publish(topic, event(i));
      if (i % 4 == 3) {
        unused = producer.publish(topic, event(i / 4));
      }
    }
    producer.flush();
    var id = new PartitionId(cluster.router(1).image().existingTopic(topic, 0).topicId(), 0);
    var partition = requireNonNull(cluster.router(1).local(id));
    double before = neighboursP99Ms(producer, published -> published == 1_000);

    cluster.flotilla(
        0, "topic", "alter", topic, "--set", "cleanup=compact", "--set", "compaction.lag.min=0s");
    long began = System.nanoTime();
    AtomicReference<CompactionState> last = new AtomicReference<>();
    AtomicBoolean early = new AtomicBoolean();
    double during =
        neighboursP99Ms(
            producer,
            published -> {
              CompactionState now = partition.state().getCompaction();
              early.compareAndSet(
                  false, now.getRemovedEvents() > 0 && now.getIndexedOffset() < keys);
              if (published % 10_000 == 0) {
                assertThat(now).as("compaction stands still").isNotEqualTo(last.getAndSet(now));
                System.out.printf(
                    "%.0f s: %,d read, %,d removed%n",
                    (System.nanoTime() - began) / 1e9,
                    now.getIndexedOffset(),
                    now.getRemovedEvents());
              }
              return now.getRemovedEvents() == keys / 4;
            });

    System.out.printf(
        "%,d keys compacted in %.1f s; the neighbour's p99: %.1f ms before, %.1f ms meanwhile%n",
        keys, (System.nanoTime() - began) / 1e9, before, during);
    assertThat(early).as("events were removed before all were read").isTrue();
  }

  private static Event event(int number) {
    String hash = Hashing.sha256().hashInt(number).toString();
    return Event.of(hash.substring(0, 20), hash.substring(20));
  }

  private static double neighboursP99Ms(Producer producer, IntPredicate enough) {
    RateLimiter pace = RateLimiter.create(200);
    List<Long> nanos = new ArrayList<>();
    while (!enough.test(nanos.size())) {
      pace.acquire();
      long began = System.nanoTime();
      producer.publish("neighbour", Event.of("hello")).join();
      nanos.add(System.nanoTime() - began);
    }
    Collections.sort(nanos);
    return nanos.get(nanos.size() * 99 / 100) / 1e6;
  }
}
