package io.flotilla.node.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.FolderTools;
import io.flotilla.node.config.GrpcConfig;
import io.flotilla.node.config.PartitionConfig;
import io.flotilla.proto.v1.ProducerServiceGrpc;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An export has the events that the store lacks, because the node has not flushed it since. */
class ExportTest {
  @TempDir Path folder;

  @Test
  void eventsAndTopicsThatAreOnlyInTheRaftLogsAreExported() throws Exception {
    Path data = folder.resolve("n1");
    try (LocalCluster cluster =
        LocalCluster.of(1, folder, GrpcConfig.defaults(), PartitionConfig.defaults())) {
      cluster.flotilla(0, "topic", "create", "orders", "--partitions=2");
      var stub = ProducerServiceGrpc.newBlockingStub(cluster.channel(1)).withWaitForReady();
      StubProducer producer = StubProducer.open(stub, "");
      producer.publish("orders", 0, 0);
      producer.publish("orders", 1, 0);
      assertThat(offsets(data)).as("while the node runs").containsExactly(0L);

      cluster.restart(1); // This flushes the store.
      producer.publish("orders", 0, 0); // A duplicate.
      producer.publish("orders", 0, 1);
      producer.publish("orders", 0, 2);
      cluster.kill(1);

      assertThat(offsets(data)).containsExactly(0L, 1L, 2L);
    }
  }

  /** The offsets of the exported batches of partition 0 of the topic "orders". */
  static List<Long> offsets(Path data) throws IOException {
    List<Long> offsets = new ArrayList<>();
    FolderTools.export(
        data, "orders", each -> each == 0, (batch, of) -> offsets.add(batch.getBaseOffset()));
    return offsets;
  }
}
