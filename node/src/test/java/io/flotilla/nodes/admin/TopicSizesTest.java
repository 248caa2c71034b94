package io.flotilla.nodes.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Admin;
import io.flotilla.client.Compression;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerOptions;
import io.flotilla.client.TopicDescription;
import io.flotilla.node.config.GrpcConfig;
import io.flotilla.node.config.PartitionConfig;
import io.flotilla.nodes.fixture.LocalCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An operator finds the topic that fills the disks, through any node. */
class TopicSizesTest {
  @Test
  void sizesFollowTheEventsAndAreUnknownWithoutAReplica(@TempDir Path dir) throws Exception {
    try (LocalCluster cluster =
            LocalCluster.of(3, dir, GrpcConfig.defaults(), PartitionConfig.defaults());
        FlotillaClient client = FlotillaClient.connect(String.join(",", cluster.servers()))) {
      Admin admin = client.admin();
      cluster.flotilla(
          0,
          "topic",
          "create",
          "empty",
          "large",
          "--partitions",
          "3",
          "--replicas",
          "1",
          "--set",
          "compress=false");
      Producer producer =
          client.producer(ProducerOptions.builder().compression(Compression.NONE).build());
      for (int partition = 0; partition < 3; partition++) {
        producer.publish("large", partition, Event.of(new byte[512 << 10])).join();
      }

      assertThat(cluster.flotilla(0, "topic", "list", "--by-size"))
          .containsSubsequence("SIZE", "large", "1.5 MiB", "empty", "0 B");
      assertThat(cluster.flotilla(0, "topic", "describe", "large"))
          .contains("stored    1.5 MiB")
          .containsPattern("512.\\d KiB");
      assertThat(admin.describeCluster(true).replicas())
          .filteredOn(replica -> replica.storedBytes() > 512 << 10)
          .hasSize(3);
      assertThat(admin.describeTopic("large").storedBytes()).as("not requested").isNull();

      cluster.flotilla(0, "topic", "trim", "large", "--partition", "0", "--before", "1", "--yes");
      assertThat(cluster.flotilla(0, "topic", "list", "large")).contains("1.0 MiB");

      cluster.kill(admin.describeTopic("large").partitions().get(1).replicas().get(0));
      TopicDescription large = admin.describeTopic("large", true);
      assertThat(large.storedBytes()).isNull();
      assertThat(large.partitions().get(1).storedBytes()).isNull();
      assertThat(large.partitions()).anyMatch(partition -> partition.storedBytes() != null);
    }
  }
}
