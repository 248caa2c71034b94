package io.flotilla.nodes.backup;

import static io.flotilla.nodes.backup.BackedCluster.clusterAt;
import static io.flotilla.nodes.backup.BackedCluster.eventually;
import static io.flotilla.nodes.backup.BackedCluster.rejected;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_BACKUP_INCOMPLETE;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.node.bucket.FaultyBucket;
import io.flotilla.proto.state.v1.ClosedTopics;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.Cleanup;
import io.flotilla.proto.v1.ClusterServiceGrpc;
import io.flotilla.proto.v1.DeleteTopicRequest;
import io.flotilla.proto.v1.DescribeClusterRequest;
import io.flotilla.proto.v1.PromoteClusterRequest;
import io.flotilla.proto.v1.RestoreTopicRequest;
import io.flotilla.proto.v1.StartBackupRequest;
import io.flotilla.proto.v1.TopicSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Deletions, trims and compaction remove no event that the backup or a standby must still have. */
@Timeout(90)
class RemovedEventsTest {
  private static final Duration WEEK = Duration.ofDays(7);

  /** The nodes need the common pool, which may have only one thread. */
  private static final Executor OWN_THREAD = task -> new Thread(task).start();

  @TempDir Path dir;

  @Test
  void aTrimBeyondTheEndDeletesNoEventThatArrivesDuringItsBackup() throws Exception {
    Path url = Files.createDirectory(dir.resolve("bucket"));
    try (FaultyBucket bucket = FaultyBucket.at(url);
        BackedCluster source = new BackedCluster(1, dir.resolve("source"))) {
      source.create("orders");
      source.start(url, WEEK);
      source.backup().startBackup(StartBackupRequest.newBuilder().setIntervalMs(3_600_000).build());
      source.now();
      source.publish("orders", "a");
      bucket.hang(FaultyBucket.PUTS);
      var trim =
          CompletableFuture.runAsync(
              () -> rejected(ERROR_REASON_OFFSET_OUT_OF_RANGE, () -> source.trim("orders", 2)),
              OWN_THREAD);
      eventually(bucket::waiting, uploads -> uploads > 0 || trim.isDone());

      source.publish("orders", "late");
      bucket.heal();
      trim.join();

      assertThat(source.values("orders")).containsExactly("0=a", "1=late");
    }
  }

  @Test
  void aDeletionIsRefusedIfTheBackupIsStoppedWhileItWaits() throws Exception {
    Path url = Files.createDirectory(dir.resolve("bucket"));
    try (FaultyBucket bucket = FaultyBucket.at(url);
        BackedCluster source = new BackedCluster(1, dir.resolve("source"))) {
      source.create("orders");
      source.start(url, WEEK);
      source.now();
      bucket.hang(FaultyBucket.PUTS);
      source.publish("orders", "a");
      // It waits for the hung upload until shortly before its deadline.
      var admin = source.admin().withDeadlineAfter(Duration.ofSeconds(15));
      var request = DeleteTopicRequest.newBuilder().setTopic("orders").build();
      var deletion =
          CompletableFuture.runAsync(
              () -> rejected(ERROR_REASON_BACKUP_INCOMPLETE, () -> admin.deleteTopic(request)),
              OWN_THREAD);
      eventually(() -> source.nodes.router(1).image().backup().getClosedCount(), n -> n > 0);

      source.stop();

      deletion.join();
      bucket.heal();
      source.publish("orders", "b");
      assertThat(source.values("orders")).containsExactly("0=a", "1=b");
    }
  }

  @Test
  @Tag("campaign")
  void aStandbyThatIsBehindCompactsNothingThatItsSourceKeeps() throws Exception {
    Path url = Files.createDirectory(dir.resolve("bucket"));
    try (FaultyBucket bucket = FaultyBucket.at(url);
        BackedCluster source = new BackedCluster(1, dir.resolve("source"));
        BackedCluster standby = new BackedCluster(1, dir.resolve("standby"))) {
      var compacted =
          TopicSettings.newBuilder()
              .setCleanup(Cleanup.CLEANUP_COMPACT)
              .setCompactionLagMinMs(6_000)
              .setCompactionDirtyPercent(0);
      source.create("prices", 1, compacted);
      source.create("clock", 1, compacted.clone().setCompactionLagMinMs(7_000));
      source.start(url, WEEK);
      source.now();
      standby.restore(clusterAt(url).setFollow(true));
      for (String topic : List.of("prices", "clock")) {
        for (String value : List.of("old", "new")) {
          var event = Event.newBuilder().setKey(ByteString.copyFromUtf8("tea"));
          source.publish(topic, 0, event.setValue(ByteString.copyFromUtf8(value)));
        }
      }
      eventually(() -> standby.values("clock"), values -> values.contains("1=new"));

      bucket.fail(FaultyBucket.ALL);
      source.alter("prices", TopicSettings.newBuilder().setCompactionLagMinMs(WEEK.toMillis()));
      eventually(() -> source.values("clock"), List.of("1=new")::equals);
      bucket.heal();
      source.now();
      source.publish("prices", 0, Event.newBuilder().setKey(ByteString.copyFromUtf8("milk")));

      eventually(() -> standby.values("clock"), List.of("1=new")::equals);
      source.now();
      standby.backup().promoteCluster(PromoteClusterRequest.getDefaultInstance());
      assertThat(standby.values("prices")).containsExactly("0=old", "1=new", "2=");
    }
  }

  @Test
  void aNewLeaderOpensATopicWhoseDeletionHasEndedWithTheOldOne() throws Exception {
    Path url = Files.createDirectory(dir.resolve("bucket"));
    try (FaultyBucket bucket = FaultyBucket.at(url);
        BackedCluster source = new BackedCluster(3, dir.resolve("source"))) {
      source.create("orders");
      source.start(url, WEEK);
      source.now();
      bucket.hang(FaultyBucket.PUTS);
      source.publish("orders", "a");
      int leader =
          ClusterServiceGrpc.newBlockingStub(source.channel())
              .describeCluster(DescribeClusterRequest.getDefaultInstance())
              .getMetadataLeader();
      var deletion =
          AdminServiceGrpc.newFutureStub(source.nodes.channel(leader))
              .withDeadlineAfter(BackedCluster.PATIENCE)
              .deleteTopic(DeleteTopicRequest.newBuilder().setTopic("orders").build());
      Callable<List<ClosedTopics>> closed =
          () -> source.nodes.router(leader % 3 + 1).image().backup().getClosedList();
      long expiryMs = eventually(closed, some -> !some.isEmpty()).get(0).getUntilUnixMs();

      source.nodes.kill(leader);

      eventually(closed, List::isEmpty);
      assertThat(System.currentTimeMillis()).isLessThan(expiryMs);
      assertThat(deletion).failsWithin(BackedCluster.PATIENCE);
      bucket.heal();
      source.publish("orders", "b");
      source.run(0, "topic delete orders --yes"); // Unlike a stub, it retries after an election.
      source.restore(RestoreTopicRequest.newBuilder().setTopic("orders"));
      assertThat(source.values("orders")).containsExactly("0=a", "1=b");
    }
  }
}
