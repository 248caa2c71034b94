package io.flotilla.nodes.backup;

import static io.flotilla.nodes.backup.BackedCluster.clusterAt;
import static io.flotilla.nodes.backup.BackedCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.v1.AlterTopicRequest;
import io.flotilla.proto.v1.ClusterServiceGrpc;
import io.flotilla.proto.v1.DescribeClusterRequest;
import io.flotilla.proto.v1.Partition;
import io.flotilla.proto.v1.PromoteClusterRequest;
import io.flotilla.proto.v1.RecoverClusterRequest;
import io.flotilla.proto.v1.TopicSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A standby is too small for its source, or loses nodes. */
@Tag("campaign")
@Timeout(150)
class StandbyFaultsTest {

  @TempDir Path dir;

  private String follow(BackedCluster source, BackedCluster standby) throws Exception {
    Path url = Files.createDirectory(dir.resolve("bucket"));
    source.start(url, Duration.ofDays(7));
    source.now();
    return standby.restore(clusterAt(url).setFollow(true)).getId();
  }

  private static void catchUp(BackedCluster source, BackedCluster standby, String id) {
    long began = source.now().getBeganUnixMs();
    eventually(() -> standby.restore(id), now -> now.getReachedUnixMs() >= began);
  }

  @Test
  void topicsThatDoNotFitHoldUpNoEventsOfOthersAndCanBeDeletedAtTheSource() throws Exception {
    Map<String, String> small = Map.of("FLOTILLA_PARTITIONS_MAX_PER_NODE", "20");
    try (BackedCluster source = new BackedCluster(1, dir.resolve("source"));
        BackedCluster standby = new BackedCluster(dir.resolve("standby"), small)) {
      source.create("orders");
      source.create("grown");
      source.commit("shipping", "orders", 0);
      String id = follow(source, standby);

      source.create("wide", 30, TopicSettings.newBuilder());
      source
          .admin()
          .alterTopic(AlterTopicRequest.newBuilder().setTopic("grown").setPartitions(30).build());
      long began = source.now().getBeganUnixMs();
      source.publish("grown", "g");
      source.publish("orders", "a");
      source.commit("shipping", "orders", 1);
      source.now();

      eventually(() -> standby.values("orders"), List.of("0=a")::equals);
      eventually(() -> standby.values("grown"), List.of("0=g")::equals);
      eventually(() -> standby.restore(id), now -> now.getObstacle().contains("topic grown"));
      assertThat(standby.restore(id).getReachedUnixMs()).isLessThan(began);

      source.delete("wide");
      source.delete("grown");
      catchUp(source, standby, id);
      standby.backup().promoteCluster(PromoteClusterRequest.getDefaultInstance());
      assertThat(standby.committed("shipping", "orders")).isOne();
    }
  }

  /** One of the three replicas is on an observer, so the metadata keeps its leader. */
  @Test
  void whatAForcedRecoveryLosesIsImportedAgain() throws Exception {
    try (BackedCluster source = new BackedCluster(3, dir.resolve("source"));
        BackedCluster standby = new BackedCluster(6, dir.resolve("standby"))) {
      eventually(() -> standby.nodes.router(1).image().nodes().size(), count -> count == 6);
      source.create("orders", 6, TopicSettings.newBuilder());
      String id = follow(source, standby);
      MetadataImage image = standby.nodes.router(1).image();
      int leader =
          ClusterServiceGrpc.newBlockingStub(standby.channel())
              .describeCluster(DescribeClusterRequest.getDefaultInstance())
              .getMetadataLeader();
      Partition partition =
          standby.topic("orders").getPartitionsList().stream()
              .filter(one -> one.getReplicasList().stream().anyMatch(image::isObserver))
              .filter(one -> !one.getReplicasList().contains(leader))
              .findAny()
              .orElseThrow();
      int behind = partition.getReplicas(0);
      List<Integer> lost = partition.getReplicasList().subList(1, 3);
      standby.nodes.kill(behind);
      source.publish(
          "orders",
          partition.getNumber(),
          Event.newBuilder().setValue(ByteString.copyFromUtf8("a")));
      catchUp(source, standby, id);

      lost.forEach(standby.nodes::kill);
      standby.nodes.begin(behind).join();
      var recovery = RecoverClusterRequest.newBuilder().addAllLostNodes(lost).build();
      eventually(
          () -> ClusterServiceGrpc.newBlockingStub(standby.channel()).recoverCluster(recovery),
          done -> done.getPartitionsCount() > 0);
      eventually(() -> standby.events("orders", partition.getNumber()), any -> true);
      eventually(
          () -> standby.backup().promoteCluster(PromoteClusterRequest.getDefaultInstance()),
          any -> true);

      assertThat(standby.events("orders", partition.getNumber())).hasSize(1);
    }
  }
}
