package io.flotilla.nodes.backup;

import static io.flotilla.nodes.backup.BackedCluster.clusterAt;
import static io.flotilla.nodes.backup.BackedCluster.eventually;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.node.bucket.FaultyBucket;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.v1.AlterTopicRequest;
import io.flotilla.proto.v1.ClusterServiceGrpc;
import io.flotilla.proto.v1.CreateTopicRequest;
import io.flotilla.proto.v1.DescribeClusterRequest;
import io.flotilla.proto.v1.Partition;
import io.flotilla.proto.v1.PromoteClusterRequest;
import io.flotilla.proto.v1.RecoverClusterRequest;
import io.flotilla.proto.v1.TopicSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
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
    Path url = Files.createDirectories(dir.resolve("bucket"));
    source.start(url, Duration.ofDays(7));
    source.now();
    return standby.restore(clusterAt(url).setFollow(true)).getId();
  }

  private static void catchUp(BackedCluster source, BackedCluster standby, String id) {
    long began = source.now().getBeganUnixMs();
    eventually(() -> standby.restore(id), now -> now.getReachedUnixMs() >= began);
  }

  private static String refusedPromotion(BackedCluster standby) {
    return BackedCluster.rejected(
        ErrorReason.ERROR_REASON_BACKUP_INCOMPLETE,
        () -> standby.backup().promoteCluster(PromoteClusterRequest.getDefaultInstance()));
  }

  @Test
  void topicsThatDoNotFitHoldUpNoEventsOfOthersAndCanBeDeletedAtTheSource() throws Exception {
    Map<String, String> small = Map.of("FLOTILLA_PARTITIONS_MAX_PER_NODE", "20");
    try (FaultyBucket bucket = FaultyBucket.at(Files.createDirectory(dir.resolve("bucket")));
        BackedCluster source = new BackedCluster(1, dir.resolve("source"));
        BackedCluster standby = new BackedCluster(dir.resolve("standby"), small)) {
      source.create("orders");
      source.create("grown");
      source.commit("shipping", "orders", 0);
      String id = follow(source, standby);

      source.create("wide", 30, TopicSettings.newBuilder());
      source
          .admin()
          .alterTopic(AlterTopicRequest.newBuilder().setTopic("grown").setPartitions(30).build());
      source.alter("grown", TopicSettings.newBuilder().setRetentionMs(-1));
      long began = source.now().getBeganUnixMs();
      source.publish("grown", "g");
      source.publish("orders", "a");
      source.commit("shipping", "orders", 1);
      source.now();

      eventually(() -> standby.values("orders"), List.of("0=a")::equals);
      eventually(() -> standby.values("grown"), List.of("0=g")::equals);
      eventually(() -> standby.restore(id), now -> now.getObstacle().contains("topic grown"));
      assertThat(standby.restore(id).getReachedUnixMs()).isLessThan(began);
      assertThat(refusedPromotion(standby)).contains("topic grown");
      bucket.fail(FaultyBucket.ALL);
      assertThat(refusedPromotion(standby)).contains("topic grown");
      standby.nodes.stop(1);
      standby.nodes.begin(1).join();
      standby.nodes.channel(1).resetConnectBackoff();
      eventually(() -> standby.restore(id).getObstacle(), why -> why.contains("injected"));
      assertThat(refusedPromotion(standby)).contains("topic grown");
      bucket.heal();
      assertThat(standby.topic("grown").getSettings().getRetentionMs()).isEqualTo(-1);

      source.delete("wide");
      source.delete("grown");
      catchUp(source, standby, id);
      standby.backup().promoteCluster(PromoteClusterRequest.getDefaultInstance());
      assertThat(standby.committed("shipping", "orders")).isOne();
    }
  }

  @Test
  void aTopicThatDoesNotFitAtTheFirstPointCanBeDeletedAtTheSource() throws Exception {
    Map<String, String> small = Map.of("FLOTILLA_PARTITIONS_MAX_PER_NODE", "20");
    try (BackedCluster source = new BackedCluster(1, dir.resolve("source"));
        BackedCluster standby = new BackedCluster(dir.resolve("standby"), small)) {
      source.create("orders");
      source.publish("orders", "a");
      source.create("wide", 30, TopicSettings.newBuilder());
      String id = follow(source, standby);
      assertThat(refusedPromotion(standby)).contains("topic wide");

      source.delete("wide");
      catchUp(source, standby, id);
      standby.backup().promoteCluster(PromoteClusterRequest.getDefaultInstance());

      assertThat(standby.values("orders")).containsExactly("0=a");
    }
  }

  /** A source whose nodes fail one after the other ends with points that are not whole. */
  @Test
  void aLastPointThatIsNotWholeDoesNotHideWhatTheStandbyLacks() throws Exception {
    Path url = Files.createDirectory(dir.resolve("bucket"));
    try (FaultyBucket bucket = FaultyBucket.at(url);
        BackedCluster source = new BackedCluster(1, dir.resolve("source"));
        BackedCluster standby = new BackedCluster(1, dir.resolve("standby"))) {
      source.create("orders");
      source.commit("shipping", "orders", 0);
      String id = follow(source, standby);
      standby.nodes.stop(1);
      List<Path> imported = BackedCluster.files(url, "m-");
      source.publish("orders", "a");
      source.commit("shipping", "orders", 1);
      source.now();
      bucket.fail((kind, name) -> kind == FaultyBucket.Kind.PUT && name.contains("/groups/"));
      source.publish("orders", "never uploaded");
      eventually(source::status, backup -> backup.getBehindCount() > 0);
      source.alter("orders", TopicSettings.newBuilder().setRetentionMs(-1));
      eventually(() -> BackedCluster.files(url, "0").toString(), all -> all.contains("-partial"));
      source.nodes.kill(1);
      List<Path> lost = new ArrayList<>(BackedCluster.files(url, "m-"));
      lost.removeAll(imported);
      for (Path manifest : lost) {
        Files.move(manifest, Path.of(manifest + "-away"));
      }
      standby.nodes.begin(1).join();
      eventually(() -> standby.topic("orders").getSettings().getRetentionMs(), ms -> ms == -1);

      assertThat(refusedPromotion(standby)).contains("is missing");

      for (Path manifest : lost) {
        Files.move(Path.of(manifest + "-away"), manifest);
      }
      eventually(() -> standby.values("orders"), List.of("0=a")::equals);
      eventually(() -> standby.restore(id).getObstacle(), String::isEmpty);
      assertThat(refusedPromotion(standby)).contains("committed offsets");
      standby.backup().promoteCluster(PromoteClusterRequest.newBuilder().setPartial(true).build());
    }
  }

  /** The next leader has no catalog from which it could create the topic again. */
  @Test
  void aPromotionWithoutTheBucketNoticesATopicThatWasDeletedOnTheStandby() throws Exception {
    try (FaultyBucket bucket = FaultyBucket.at(Files.createDirectory(dir.resolve("bucket")));
        BackedCluster source = new BackedCluster(1, dir.resolve("source"));
        BackedCluster standby = new BackedCluster(1, dir.resolve("standby"))) {
      source.create("orders");
      String id = follow(source, standby);
      bucket.fail(FaultyBucket.ALL);
      standby.nodes.restart(1);
      eventually(() -> standby.restore(id).getObstacle(), why -> why.contains("injected"));

      standby.delete("orders");

      assertThat(refusedPromotion(standby)).contains("was deleted here");
    }
  }

  /** Nobody can change it on the standby, and one lost disk would lose events after the switch. */
  @Test
  void aPromotionWithoutTheBucketNoticesScheduledEventsThatWereDiscarded() throws Exception {
    Duration year = Duration.ofDays(365);
    try (FaultyBucket bucket = FaultyBucket.at(Files.createDirectory(dir.resolve("bucket")));
        BackedCluster source = new BackedCluster(1, dir.resolve("source"));
        BackedCluster standby = new BackedCluster(1, dir.resolve("standby"))) {
      source.create("orders");
      source.schedules().add("orders", "kept", year);
      source.schedules().add("orders", "cancelled", year);
      String id = follow(source, standby);
      source.stop();
      source.schedules().cancel("orders", "cancelled");
      forgetEndedSchedules(source);

      bucket.fail((kind, name) -> standby.schedules().waiting("orders").isEmpty());
      source.start(bucket.url(), Duration.ofDays(7));
      eventually(() -> standby.restore(id).getObstacle(), why -> why.contains("injected"));
      assertThat(refusedPromotion(standby)).contains("scheduled events");

      bucket.heal();
      catchUp(source, standby, id);
      standby.backup().promoteCluster(PromoteClusterRequest.getDefaultInstance());
      assertThat(standby.schedules().waiting("orders")).containsExactly("kept");
    }
  }

  /** Does to "orders" what two days would do. */
  private static void forgetEndedSchedules(BackedCluster cluster) {
    PartitionId id = new PartitionId((int) cluster.topic("orders").getTopicId(), 0);
    PartitionCommand.Builder forget = PartitionCommand.newBuilder().setPartitionId(id.toLong());
    forget.setAgreedTimeUnixMs(System.currentTimeMillis() + Duration.ofDays(2).toMillis());
    forget.getPublishDueBuilder().setBytesMax(10_000).setForgetOnly(true);
    requireNonNull(cluster.nodes.router(1).local(id)).propose(forget.build(), "").join();
  }

  @Test
  void aStandbyFollowsTheReplicationFactor() throws Exception {
    try (BackedCluster source = new BackedCluster(3, dir.resolve("source"));
        BackedCluster standby = new BackedCluster(3, dir.resolve("standby"))) {
      source
          .admin()
          .createTopic(
              CreateTopicRequest.newBuilder().setTopic("orders").setReplicationFactor(1).build());
      String id = follow(source, standby);

      source
          .admin()
          .alterTopic(
              AlterTopicRequest.newBuilder().setTopic("orders").setReplicationFactor(3).build());
      catchUp(source, standby, id);

      assertThat(standby.topic("orders").getReplicationFactor()).isEqualTo(3);
      eventually(() -> standby.replicas("orders"), all -> all.size() == 3);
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
              .orElseThrow(() -> new AssertionError("each has metadata leader " + leader));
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
