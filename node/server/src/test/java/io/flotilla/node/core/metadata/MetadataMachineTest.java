package io.flotilla.node.core.metadata;

import static io.flotilla.node.core.metadata.Metadata.allocate;
import static io.flotilla.node.core.metadata.Metadata.delete;
import static io.flotilla.node.core.metadata.Metadata.joining;
import static io.flotilla.node.core.metadata.Metadata.leads;
import static io.flotilla.node.core.metadata.Metadata.newHiddenTopic;
import static io.flotilla.node.core.metadata.Metadata.newTopic;
import static io.flotilla.node.core.metadata.Metadata.newTopics;
import static io.flotilla.node.core.metadata.Metadata.openProducer;
import static io.flotilla.node.core.metadata.Metadata.prefer;
import static io.flotilla.node.core.metadata.Metadata.recover;
import static io.flotilla.node.core.metadata.Metadata.register;
import static io.flotilla.node.core.metadata.Metadata.replicas;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.node.model.Coordinators;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.MetadataOutcome;
import io.flotilla.proto.state.v1.NamedProducerState;
import io.flotilla.proto.state.v1.ReplicaSet;
import io.flotilla.proto.state.v1.StoredTopicSettings;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class MetadataMachineTest {

  private final Metadata metadata = new Metadata();

  private RaftGroupInfo group(long number) {
    return Objects.requireNonNull(metadata.image().group(number));
  }

  private MetadataOutcome done(MetadataCommand.Builder command) {
    return metadata.done(command);
  }

  private void refused(ErrorReason reason, MetadataCommand.Builder command) {
    metadata.refused(reason, command);
  }

  @Test
  void anEmptyStoreIsTheEmptyImage() {
    assertThat(metadata.image()).isEqualTo(MetadataImage.EMPTY);
    assertThat(metadata.heard).isEmpty();
  }

  @Test
  void aStartShowsEvenIfTheClockHasNotAdvanced() {
    MetadataCommand.Builder first = register(1, "x");
    first.getRegisterNodeBuilder().setFeatureLevel(4);
    done(first);
    MetadataCommand.Builder start = MetadataCommand.newBuilder();
    start.getNoteNodeStartBuilder();

    for (int starts = 0; starts < 2; starts++) {
      done(start);
      assertThat(metadata.image().nodeStartUnixMs()).isEqualTo(Metadata.TIME_MS + starts);
    }
  }

  @Test
  void aRegisteredNodeIsInTheImage() {
    done(register(2, "x"));
    NodeInfo node = metadata.image().node(2);
    assertThat(node)
        .isEqualTo(
            new NodeInfo(2, "x", "host2", 9000, 9001, "", "1", false, 1, false, List.of(), null));
    assertThat(Objects.requireNonNull(node).peerId()).isEqualTo("2.x");
  }

  /**
   * Without it, an error says "partition t1-1 has no leader", but the cluster has no topic with
   * that name.
   */
  @Test
  void aPartitionIsCalledByTheNameOfItsTopic() {
    done(newTopic("orders", 2, "r"));
    PartitionId second = new PartitionId(1, 1);
    assertThat(metadata.image().nameOf(second)).isEqualTo("partition orders-1");
    done(delete("orders", 0));
    assertThat(metadata.image().nameOf(second)).isEqualTo("partition t1-1");
  }

  @Test
  void aRequestedLeaderStaysWantedUntilItLeads() {
    done(newTopic("orders", 1, "r"));
    long number = Objects.requireNonNull(metadata.image().topics().get("orders")).groups().get(0);
    done(leads(1, number, 1));
    assertThat(group(number).leaderWanted()).as("nobody asked").isFalse();
    done(prefer("orders", 0, 3));
    assertThat(group(number).leaderWanted()).isTrue();
    done(leads(2, number, 2));
    assertThat(group(number).leaderWanted()).as("another was elected").isTrue();
    metadata.reopen();
    assertThat(group(number).leaderWanted()).isTrue();
    done(leads(3, number, 3));
    assertThat(group(number).leaderWanted()).isFalse();
    done(leads(1, number, 4));
    assertThat(group(number).leaderWanted()).as("it led, and went").isFalse();
    done(prefer("orders", 0, 3));
    assertThat(group(number).leaderWanted()).as("asked for once more").isTrue();
    done(prefer("orders", 0, 1));
    assertThat(group(number).leaderWanted()).as("it leads already").isFalse();
  }

  @Test
  void thePreferredLeaderComesFirstAndTheFoundersAreUnchanged() {
    done(newTopic("orders", 2, "r"));
    long number = Objects.requireNonNull(metadata.image().topics().get("orders")).groups().get(1);
    done(prefer("orders", 1, 3));
    assertThat(group(number).peers()).containsExactly("3.c", "1.a", "2.b");
    assertThat(group(number).founders()).containsExactly("1.a", "2.b", "3.c");
    long revision = done(prefer("orders", 1, 2)).getRevision();
    assertThat(group(number).peers()).containsExactly("2.b", "3.c", "1.a");
    assertThat(done(prefer("orders", 1, 2)).getRevision()).as("nothing new").isEqualTo(revision);
    assertThat(group(number - 1).peers()).as("of the other partition").startsWith("1.a");
    refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, prefer("orders", 1, 4));
    refused(ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND, prefer("orders", 2, 1));
    refused(ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND, prefer("nowhere", 0, 1));
    MetadataImage before = metadata.image();
    metadata.reopen();
    assertThat(metadata.image()).isEqualTo(before);
  }

  @Test
  void theHiddenTopicIsCreatedOnceAndNoLookupFindsIt() {
    refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, newHiddenTopic());
    refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, newHiddenTopic("x"));
    long revision = done(newHiddenTopic("1.a", "2.b", "3.c")).getRevision();
    assertThat(done(newHiddenTopic("4.d")).getRevision()).isEqualTo(revision);
    assertThat(group(1_000).peers()).containsExactly("1.a", "2.b", "3.c");
    assertThat(group(1_000).partitions()).hasSize(Coordinators.COUNT);

    MetadataImage image = metadata.image();
    assertThat(MetadataReader.open(metadata.store)).isEqualTo(image);
    assertThat(image.topics()).isEmpty();
    assertThat(image.topicsById()).isEmpty();
    assertThat(image.isGone(1)).isFalse();
    assertThat(image.deletedSince(MetadataImage.EMPTY)).isFalse();
    refused(ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND, delete(Coordinators.TOPIC, 1));
  }

  @Test
  void registeringTheSameAgainIsNoNewRevision() {
    done(register(2, "x"));
    assertThat(done(register(2, "x")).getRevision()).isEqualTo(1);
    assertThat(metadata.heard).hasSize(1);
    assertThat(done(register(2, "y")).getRevision()).isEqualTo(2);
  }

  @Test
  void aNodeWithoutIdOrIncarnationIsRefused() {
    refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, register(-1, "x"));
    refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, register(1, ""));
  }

  @Test
  void aNodeWithANewDiskTakesItsPlacesAsANewMember() {
    done(register(2, "b"));
    done(newTopic("a", 2, ""));
    done(register(2, "b"));
    assertThat(group(1000L).peers()).containsExactly("1.a", "2.b", "3.c");

    done(register(2, "x"));
    done(Metadata.leads(2, 1000, 7));

    assertThat(group(1000L).peers()).containsExactly("1.a", "2.x", "3.c");
    assertThat(group(1001L).peers()).containsExactly("1.a", "2.x", "3.c");
    assertThat(group(1000L).founders()).containsExactly("1.a", "2.b", "3.c");
    metadata.reopen();
    assertThat(group(1000L).founders()).containsExactly("1.a", "2.b", "3.c");
    assertThat(group(1000L).leaderNode()).isEqualTo(2);
    assertThat(metadata.image().node(2)).extracting(NodeInfo::peerId).isEqualTo("2.x");

    done(register(2, "y"));
    done(register(2, "z"));
    metadata.reopen();
    assertThat(group(1000L).lostLeader()).isTrue();
    done(leads(3, 1000, 8));
    assertThat(group(1000L).lostLeader()).isFalse();
  }

  @Test
  void aTopicGetsANumberAndAGroupForEachPartition() {
    assertThat(done(newTopic("a", 2, "")).getTopicId()).isEqualTo(1);
    assertThat(done(newTopic("b", 1, "")).getTopicId()).isEqualTo(2);
    assertThat(metadata.image().topic("a"))
        .isEqualTo(
            new TopicInfo(
                1,
                "a",
                3,
                Metadata.TIME_MS,
                List.of(1000L, 1001L),
                StoredTopicSettings.getDefaultInstance(),
                List.of()));
    assertThat(metadata.image().topic(2)).isEqualTo(metadata.image().topic("b"));
    assertThat(metadata.image().group(1001))
        .isEqualTo(
            new RaftGroupInfo(
                1001, List.of("1.a", "2.b", "3.c"), List.of(new PartitionId(1, 1)), 0, 0));
    assertThat(group(1002L).nodeIds()).containsExactly(1, 2, 3);
  }

  @Test
  void aRecoveredGroupContinuesWithItsOnlyCopyFirst() {
    done(newTopic("orders", 1, "r"));
    long number = Objects.requireNonNull(metadata.image().topics().get("orders")).groups().get(0);
    done(leads(1, number, 1));
    refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, recover(number, "2.x", 1));
    long revision = done(recover(number, "2.b", 1)).getRevision();

    assertThat(group(number).peers()).containsExactly("2.b", "1.a", "3.c");
    assertThat(group(number).founders()).containsExactly("2.b");
    assertThat(group(number).recoveries()).isOne();
    done(leads(1, number, 7));
    assertThat(group(number).leaderNode()).as("who led before says nothing").isZero();
    assertThat(done(recover(number, "3.c", 1)).getRevision()).as("done before").isEqualTo(revision);

    done(register(1, "y"));
    done(prefer("orders", 0, 3));
    metadata.reopen();
    assertThat(group(number).recoveries()).isOne();
    assertThat(group(number).founders()).containsExactly("2.b");
  }

  @Test
  void numbersThatWereLostWithTheMetadataAreNotGivenOutAgain() {
    done(newTopic("orders", 1, "r"));
    MetadataImage before = metadata.image();
    assertThat(done(newTopic("bills", 1, "r").setRecoveries(1)).getTopicId()).isGreaterThan(1_000);
    assertThat(metadata.image().revision()).isGreaterThan(before.revision() + 100_000);
    assertThat(metadata.image().nextGroup()).isGreaterThanOrEqualTo(before.nextGroup() + 1_000);

    long revision = metadata.image().revision();
    done(newTopic("notes", 1, "r").setRecoveries(1));
    assertThat(metadata.image().revision()).as("once is enough").isEqualTo(revision + 1);
  }

  @Test
  void aNameIsTakenOnceUnlessItIsTheSameRequest() {
    done(newTopic("a", 2, "r1"));
    assertThat(done(newTopic("a", 2, "r1")).getTopicId()).isEqualTo(1);
    assertThat(metadata.image().revision()).isEqualTo(1);
    refused(ErrorReason.ERROR_REASON_TOPIC_EXISTS, newTopic("a", 2, "r2"));
    refused(ErrorReason.ERROR_REASON_TOPIC_EXISTS, newTopic("a", 2, ""));
    done(newTopic("b", 1, ""));
    refused(ErrorReason.ERROR_REASON_TOPIC_EXISTS, newTopic("b", 1, ""));
  }

  @Test
  void anInvalidTopicIsAlsoRefusedOnApply() {
    refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, newTopic("__flotilla", 1, ""));
    refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, newTopic("a", 0, ""));
    refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, newTopic("a", 5_001, ""));
    for (ReplicaSet replicas :
        List.of(replicas(), replicas("1.a", "1.a"), replicas("1.a", "1.b"), replicas("x"))) {
      refused(
          ErrorReason.ERROR_REASON_INVALID_ARGUMENT,
          newTopics(List.of(replicas), joining("a", 1, 0)));
    }
  }

  @Test
  void aTopicCreatedAgainSharesNoNumberWithTheOldOne() {
    done(newTopic("a", 1, "r1"));
    done(delete("a", 1));
    assertThat(done(newTopic("a", 1, "r1")).getTopicId()).isEqualTo(2);
    assertThat(metadata.image().groups()).containsKey(1001L);
    refused(ErrorReason.ERROR_REASON_WRONG_TOPIC_INCARNATION, delete("a", 1));
    done(delete("a", 2));
    refused(ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND, delete("a", 0));
  }

  @Test
  void theLeaderOfTheHighestTermWins() {
    done(newTopic("a", 1, ""));
    done(leads(2, 1000, 5));
    done(leads(3, 1000, 4));
    assertThat(group(1000L).leaderNode()).isEqualTo(2);
    done(leads(1, 1000, 5));
    done(leads(3, 1000, 6));
    assertThat(group(1000L))
        .extracting(RaftGroupInfo::leaderNode, RaftGroupInfo::leaderTerm)
        .containsExactly(3, 6L);
    assertThat(metadata.image().revision()).isEqualTo(4);
  }

  @Test
  void anUnchangedReportCreatesNoRevision() {
    done(newTopic("a", 1, ""));
    done(leads(2, 1000, 5));
    done(leads(2, 1000, 5));
    done(leads(2, 4711, 5));
    assertThat(metadata.image().revision()).isEqualTo(2);
    assertThat(metadata.heard).hasSize(2);
  }

  @Test
  void producerIdsAreNeverGivenTwice() {
    assertThat(done(allocate(10)).getProducerSerial()).isEqualTo(1);
    assertThat(done(allocate(10_000)).getProducerSerial()).isEqualTo(11);
    metadata.reopen();
    assertThat(done(allocate(1)).getProducerSerial()).isEqualTo(10_011);
    refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, allocate(0));
    refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, allocate(10_001));
    assertThat(metadata.image().producers().nextSerial()).isEqualTo(10_012);
  }

  @Test
  void aNamedProducerKeepsItsIdAndGetsTheNextEpoch() {
    done(allocate(4));
    for (int epoch = 0; epoch < 3; epoch++) {
      MetadataOutcome outcome = done(openProducer("billing"));
      assertThat(outcome.getProducerSerial()).isEqualTo(5);
      assertThat(outcome.getProducerEpoch()).isEqualTo(epoch);
      metadata.reopen();
    }
    assertThat(done(openProducer("other")).getProducerSerial()).isEqualTo(6);
    refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, openProducer(""));
    refused(ErrorReason.ERROR_REASON_INVALID_ARGUMENT, openProducer("x".repeat(201)));
  }

  @Test
  void beyondTheMaximumNewProducerNamesAreRefusedButKnownOnesWork() {
    WriteBatch batch = metadata.store.newBatch();
    for (int i = 0; i < MetadataLimits.PRODUCER_NAMES_MAX; i++) {
      NamedProducerState row =
          NamedProducerState.newBuilder().setName("n" + i).setSerial(i + 1).build();
      batch.put(Table.METADATA, MetadataKeys.producerName("n" + i), row.toByteArray());
    }
    metadata.store.commit(batch);
    metadata.reopen();
    refused(ErrorReason.ERROR_REASON_STREAM_LIMIT, openProducer("one more"));
    assertThat(done(openProducer("n7")).getProducerEpoch()).isEqualTo(1);
  }

  @Test
  void anInstanceDoesNotFenceItselfAndCannotTakeBackItsName() {
    MetadataCommand.Builder open = openProducer("billing").setProducerKey(1);
    open.getOpenNamedProducerBuilder().setInstance(7);
    done(open);
    open.getOpenNamedProducerBuilder().setReopen(true);
    assertThat(done(open).getProducerEpoch()).isOne();
    assertThat(metadata.image().producers().named())
        .extracting(NamedProducerState::getFirstEpoch)
        .containsExactly(0);

    done(openProducer("billing").setProducerKey(1));

    refused(ErrorReason.ERROR_REASON_PRODUCER_FENCED, open);
  }

  @Test
  void producerIdsKeepTheKeyOfTheirHistoryUpToALimit() {
    for (int history = 1; history <= MetadataLimits.PRODUCER_KEYS_MAX + 1; history++) {
      done(allocate(10).setProducerKey(history));
    }
    metadata.reopen();
    assertThat(List.of(10, 11, 20, 21))
        .map(serial -> metadata.image().producers().key(serial))
        .containsExactly(0L, 2L, 2L, 3L);
  }

  @Test
  void oneUserCannotTakeAllProducerNames() {
    WriteBatch batch = metadata.store.newBatch();
    for (int i = 0; i < MetadataLimits.PRODUCER_NAMES_MAX / 2; i++) {
      var row = NamedProducerState.newBuilder().setOwner(7).setSerial(i + 2);
      batch.put(Table.METADATA, MetadataKeys.producerName("n" + i), row.build().toByteArray());
    }
    metadata.store.commit(batch);
    metadata.reopen();
    MetadataCommand.Builder open = openProducer("next");
    open.getOpenNamedProducerBuilder().setOwner(7);
    refused(ErrorReason.ERROR_REASON_STREAM_LIMIT, open);
    open.getOpenNamedProducerBuilder().setOwner(8);
    done(open);
  }

  @Test
  void imagesNeverChange() {
    done(newTopic("a", 1, ""));
    MetadataImage before = metadata.image();
    String text = before.toString();
    done(newTopic("b", 1, ""));
    done(leads(2, 1000, 5));
    done(delete("a", 0));
    assertThat(before.toString()).isEqualTo(text);
    assertThat(metadata.image().nodes()).isSameAs(before.nodes());
  }

  @Test
  void anUnknownCommandStopsTheReplica() {
    assertThatThrownBy(() -> metadata.apply(MetadataCommand.newBuilder()))
        .isInstanceOf(IllegalStateException.class);
  }
}
