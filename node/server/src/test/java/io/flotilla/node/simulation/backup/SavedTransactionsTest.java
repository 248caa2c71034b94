package io.flotilla.node.simulation.backup;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.node.backup.format.PointName;
import io.flotilla.node.backup.save.SaveLimits;
import io.flotilla.node.core.log.LogReader;
import io.flotilla.node.core.log.Machine;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.offsets.OffsetRows;
import io.flotilla.node.model.LogBounds;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.CreateTopic;
import io.flotilla.proto.state.v1.EndTransaction;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.ProducerEpoch;
import io.flotilla.proto.state.v1.TransactionPermit;
import io.flotilla.proto.types.v1.StoredBatch;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What {@link BankSimulation} does not meet: costs, large states, partial points and recoveries.
 */
class SavedTransactionsTest {
  private final World world = new World(1, null);
  private final SimCluster cluster = new SimCluster(world);
  private final Source source = new Source(world, cluster, SaveLimits.forHeap(0, Duration.ZERO));
  private final PartitionId id;

  SavedTransactionsTest() {
    world.faults.clear();
    cluster.createCoordinators();
    cluster.create(CreateTopic.newBuilder().setName("orders").setPartitions(1));
    id = cluster.partitions().get(0);
    world.folder().create();
    source.start(120_000);
  }

  private static TransactionPermit.Builder permit(long producer) {
    return TransactionPermit.newBuilder()
        .setNumber(1)
        .setProducer(ProducerEpoch.newBuilder().setId(producer));
  }

  private static void apply(SimCluster in, PartitionCommand.Builder command) {
    assertThat(in.apply(in.partitions().get(0), command).getErrorValue()).isZero();
  }

  private static void write(SimCluster in, long producer) {
    apply(
        in,
        PartitionCommand.newBuilder()
            .setAppend(
                Machine.sent(producer, 0, 0, 1).toBuilder().setTransaction(permit(producer))));
  }

  static void run(SimCluster in, long producer, boolean commit) {
    write(in, producer);
    end(in, producer, commit);
  }

  private static void end(SimCluster in, long producer, boolean commit) {
    apply(
        in,
        PartitionCommand.newBuilder()
            .setEndTransaction(
                EndTransaction.newBuilder().setTransaction(permit(producer)).setCommit(commit)));
  }

  static void commitLargeOffset(SimCluster in, String group) {
    PartitionCommand.Builder command = PartitionCommand.newBuilder();
    command
        .getCommittedOffsetBuilder()
        .setGroup(group)
        .setGeneration(1)
        .getCommitBuilder()
        .getKafkaBuilder()
        .setMetadata("x".repeat(4_000));
    apply(in, command);
  }

  private static List<Long> visibleProducers(SimCluster in) {
    LogReader log = in.reader(in.partitions().get(0));
    long stable = LogBounds.of(log.state()).stable();
    return log.withoutAborted(log.state().getLogStartOffset(), Comparison.batches(log)).stream()
        .filter(batch -> batch.getBaseOffset() < stable)
        .map(StoredBatch::getProducerId)
        .toList();
  }

  private PointName round() {
    return round(source);
  }

  private static PointName round(Source of) {
    return requireNonNull(requireNonNull(of.director().round(false)).point());
  }

  private long bucketBytes() {
    return world.objects.names().stream()
        .mapToLong(name -> requireNonNull(world.objects.get(name)).size())
        .sum();
  }

  @Test
  void aClusterWithoutTransactionsDoesNotPause() {
    new Workload(world, source).work("readers", id, id);
    source.betweenSnapshots =
        () -> {
          throw new AssertionError("commits pause");
        };
    assertThat(round().whole()).isTrue();
  }

  @Test
  void abortsAreUploadedOnceEvenBehindAnOpenTransaction() {
    write(cluster, 1);
    LongStream.range(2, 1_100).forEach(producer -> run(cluster, producer, false));
    assertThat(round()).as("an idle round writes no point").isEqualTo(round());
    long before = bucketBytes();
    run(cluster, 1_100, false);
    run(cluster, 1_101, true);
    PointName point = round();
    assertThat(bucketBytes() - before).isLessThan(1_000);
    assertThat(visibleProducers(Target.restored(world, point))).containsExactly(1_101L);
  }

  @Test
  void aStandbyDoesNotReadTheAbortsAgainIfOnlyOffsetsHaveChanged() {
    Target standby = Target.following(world, pointWithCommits1And4());
    catchUp(standby);
    List<String> withAborts =
        world.objects.names().stream().filter(name -> name.matches(".*/[mi]-.*")).toList();
    commitLargeOffset(cluster, "readers");
    round();
    world.objects.delete(withAborts); // So that a read fails.

    catchUp(standby);

    assertThat(visibleProducers(standby.promotedCopy())).containsExactly(1L, 4L);
  }

  @Test
  void offsetsThatTakeSeveralCommandsAreAllApplied() {
    run(cluster, 1, true);
    for (int i = 0; i < 60; i++) {
      commitLargeOffset(cluster, "g" + i);
    }
    SimCluster restored = Target.restored(world, round());
    PartitionId copy = restored.partitions().get(0);
    assertThat(OffsetRows.all(restored.log(copy).store, copy)).hasSize(60);
  }

  @Test
  void aTrimThatCouldNotWaitMakesOnePointPartial() {
    run(cluster, 1, true);
    round();
    source.betweenSnapshots =
        () -> world.meanwhile = () -> apply(cluster, Machine.trimOf(id, 1).toBuilder());
    PointName torn = round();
    assertThatThrownBy(() -> Target.restored(world, torn))
        .hasMessageContaining("topic orders may have a part of a transaction");
    assertThat(round().whole()).isTrue();
  }

  @Test
  void aStandbyShowsNoEventWhoseAbortWasTrimmedAfterThePause() {
    write(cluster, 1);
    Target standby = Target.following(world, round());
    catchUp(standby);
    end(cluster, 1, false);
    run(cluster, 2, true);
    source.betweenSnapshots =
        () -> world.meanwhile = () -> apply(cluster, Machine.trimOf(id, 1).toBuilder());
    assertThat(round().whole()).isFalse();
    catchUp(standby);
    assertThat(visibleProducers(standby.promotedCopy())).isEmpty();

    round();
    catchUp(standby);
    assertThat(visibleProducers(standby.cluster)).containsExactly(2L);
  }

  @Test
  void anAbortBeyondTheEndOfALaggingLogSparesNewEvents() {
    PartitionCommand.Builder command = PartitionCommand.newBuilder();
    command.getImportTransactionsBuilder().getAbortedBuilder().addRangesBuilder().setEndOffset(10);
    apply(cluster, command);
    run(cluster, 1, true);
    assertThat(visibleProducers(cluster)).containsExactly(1L);
  }

  @Test
  void aStandbyHoldsItsReadersAndAWriteEndsThatIfARecoveryHasLostThePromotion() {
    run(cluster, 1, true);
    write(cluster, 2);
    run(cluster, 3, true);
    Target standby = Target.following(world, round());
    standby.check = () -> {};
    assertThat(standby.step()).isNull();
    assertThat(visibleProducers(standby.cluster)).containsExactly(1L);
    run(standby.cluster, 4, true);
    assertThat(visibleProducers(standby.cluster)).containsExactly(1L, 3L, 4L);
  }

  private PointName pointWithCommits1And4() {
    run(cluster, 1, true);
    run(cluster, 2, false);
    write(cluster, 3);
    run(cluster, 4, true);
    return round();
  }

  private static RaftGroupInfo groupOfOrders(SimCluster in) {
    return requireNonNull(in.image().group(in.topicOf(in.partitions().get(0)), 0));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void whatAForcedRecoveryLosesDuringAnImportIsImportedAgain(boolean standby) {
    PointName point = pointWithCommits1And4();
    for (int moment = 0; moment < 32; moment++) {
      for (int lost : List.of(1, 2, 4)) {
        Target target = standby ? Target.following(world, point) : Target.restoring(world, point);
        SimCluster copy = target.cluster;
        AtomicInteger left = new AtomicInteger(moment);
        target.check =
            () -> {
              if (!copy.partitions().isEmpty() && !target.opening && left.getAndDecrement() == 0) {
                copy.recover(groupOfOrders(copy), lost);
              }
            };
        target.inFlight = target.check;
        var unused = target.step();
        left.set(-1);
        assertThat(target.step()).isNull();
        assertThat(visibleProducers(standby ? target.promotedCopy() : copy))
            .as("%d entries lost at moment %d", lost, moment)
            .containsExactly(1L, 4L);
      }
    }
  }

  @Test
  void aRecoveryThatLosesTheEndOfARestoreKeepsItsCommits() {
    SimCluster restored = Target.restored(world, pointWithCommits1And4());
    restored.recover(groupOfOrders(restored), 1);
    assertThat(visibleProducers(restored)).isEmpty();
    run(restored, 5, true);
    assertThat(visibleProducers(restored)).containsExactly(1L, 4L, 5L);
  }

  @Test
  void aStandbyThatATrimHasOvertakenHoldsItsReadersAndReportsTheGap() {
    run(cluster, 1, true);
    Target standby = Target.following(world, round());
    trimOffset1BeforeItsUpload();
    catchUp(standby);

    assertThat(visibleProducers(standby.cluster)).containsExactly(1L);
    assertThat(standby.lacks())
        .singleElement()
        .asString()
        .contains("offset 1 of partition orders-0");
    assertThat(visibleProducers(standby.promotedCopy())).containsExactly(1L, 3L);

    assertThat(round().whole()).isTrue();
    catchUp(standby);
    assertThat(standby.lacks()).isEmpty();
    assertThat(visibleProducers(standby.cluster)).containsExactly(3L);
  }

  private void trimOffset1BeforeItsUpload() {
    run(cluster, 2, true);
    apply(cluster, PartitionCommand.newBuilder().setAppend(Machine.sent(3, 0, 0, 1)));
    source.betweenSnapshots =
        () -> world.meanwhile = () -> apply(cluster, Machine.trimOf(id, 2).toBuilder());
    assertThat(round().whole()).isFalse();
  }

  private static void catchUp(Target standby) {
    standby.check = () -> {};
    assertThat(standby.step()).isNull();
    assertThat(standby.step()).isNull();
  }

  /** Loses objects of the manifest that has the abort of 2. */
  private PointName pointWithout(String objects) {
    run(cluster, 1, true);
    write(cluster, 2);
    round();
    List<String> before = List.copyOf(world.objects.names());
    end(cluster, 2, false);
    round();
    List<String> lost =
        world.objects.names().stream()
            .filter(name -> !before.contains(name) && name.matches(objects))
            .toList();
    run(cluster, 3, false);
    round();
    run(cluster, 4, true);
    PointName point = round();
    assertThat(lost).isNotEmpty();
    world.objects.delete(lost);
    return point;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPartialRestoreShowsNoEventWhoseAbortIsLost(boolean copyToo) {
    Target target = Target.partial(world, pointWithout(copyToo ? ".*/[mi]-.*" : ".*/m-.*"), false);

    assertThat(target.step()).isNull();
    assertThat(visibleProducers(target.cluster)).containsExactly(1L, 4L);
    assertThat(target.job().getGapsList())
        .filteredOn(gap -> gap.contains("transactions in offsets 1 to 2"))
        .hasSize(copyToo ? 1 : 0);
  }

  @Test
  void aStandbyWaitsUntilLostAbortsAreUploadedAgain() {
    Target standby = Target.partial(world, pointWithout(".*/[mi]-.*"), true);
    standby.check = () -> {};
    assertThat(standby.step()).hasMessageContaining("which transactions");
    assertThat(visibleProducers(standby.cluster)).isEmpty();

    cluster.elect(cluster.groupOf(id));
    round();
    catchUp(standby);
    assertThat(visibleProducers(standby.cluster)).containsExactly(1L, 4L);
  }

  private static World secondBucket() {
    World second = new World(2, null);
    second.faults.clear();
    return second;
  }

  @Test
  void aStandbysGapMakesItsOwnPointsPartialAndHoldsTheReadersOfItsStandby() {
    run(cluster, 1, true);
    Target standby = Target.following(world, round());
    catchUp(standby);
    World second = secondBucket();
    Source backup = BankSimulation.started(second, standby.cluster);
    Target chained = Target.following(second, round(backup));

    trimOffset1BeforeItsUpload();
    backup.betweenSnapshots = () -> second.meanwhile = () -> catchUp(standby);
    PointName withGap = round(backup);
    catchUp(chained);
    assertThat(visibleProducers(chained.cluster)).containsExactly(1L);
    assertThat(withGap.whole()).isFalse();

    round();
    catchUp(standby);
    assertThat(round(backup).whole()).isTrue();
    catchUp(chained);
    assertThat(visibleProducers(chained.cluster)).containsExactly(3L);
  }

  @Test
  void aBackupDuringARestoreGetsTheAbortsThatAForcedRecoveryHadLost() {
    PointName point = pointWithCommits1And4();
    for (int moment = 0; moment < 8; moment++) {
      Target target = Target.restoring(world, point);
      World second = secondBucket();
      Source backup = BankSimulation.started(second, target.cluster);
      AtomicInteger left = new AtomicInteger(moment);
      target.inFlight =
          () -> {
            if (left.getAndDecrement() == 0) {
              target.cluster.recover(groupOfOrders(target.cluster), 1);
            }
          };
      var unused = target.step();
      left.set(-1);
      round(backup);
      assertThat(visibleProducers(target.completed())).containsExactly(1L, 4L);
      assertThat(visibleProducers(Target.restored(second, round(backup))))
          .as("moment %d", moment)
          .containsExactly(1L, 4L);
    }
  }
}
