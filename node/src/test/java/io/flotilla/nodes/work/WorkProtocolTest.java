package io.flotilla.nodes.work;

import static io.flotilla.nodes.work.StubWorker.until;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_GROUP_KIND;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_INVALID_ARGUMENT;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_LEASE_EXPIRED;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_POLICY_VIOLATION;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.nodes.fixture.RaftGroupMoves;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.Cleanup;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.CreateTopicRequest;
import io.flotilla.proto.v1.DeleteGroupRequest;
import io.flotilla.proto.v1.DeleteTopicRequest;
import io.flotilla.proto.v1.FailingEvent;
import io.flotilla.proto.v1.FailingSelection;
import io.flotilla.proto.v1.FailingState;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.GroupConsumerServiceGrpc;
import io.flotilla.proto.v1.JoinWork;
import io.flotilla.proto.v1.LeasedEvent;
import io.flotilla.proto.v1.ListFailingRequest;
import io.flotilla.proto.v1.ListFailingResponse;
import io.flotilla.proto.v1.MoveLeaderRequest;
import io.flotilla.proto.v1.Topic;
import io.flotilla.proto.v1.TrimPartitionRequest;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What a worker on a generated stub and an operator see of a work group, on three nodes. */
class WorkProtocolTest extends WorkFixture {
  @Test
  void aKeysEventsComeOneAtATimeWhileOtherKeysGoOn() {
    publishKeyed("a1", "a2", "b1", "a3");
    try (StubWorker worker = worker(join())) {
      LeasedEvent first = worker.next("a1");
      assertThat(worker.ack(worker.next("b1"))).isEqualTo(OK);
      assertThat(progress().getLagEvents()).isEqualTo(3);
      assertThat(worker.values()).containsExactly("a1", "b1");

      assertThat(worker.ack(first)).isEqualTo(OK);
      worker.ack(worker.next("a2"));
      worker.ack(worker.next("a3"));
      assertThat(progress().getCommittedOffset()).isEqualTo(4);
      assertThat(progress().getLagEvents()).isZero();
    }
  }

  @Test
  void theBacklogOfOneKeyStopsNoOtherAndKeepsItsOrder() {
    publishKeyed(IntStream.range(0, 120).mapToObj(i -> "hot" + i).toArray(String[]::new));
    publishKeyed("cold1");
    try (StubWorker worker = worker(join())) {
      LeasedEvent hot = worker.next("hot0");
      worker.ack(worker.next("cold1"));
      for (int i = 1; i < 120; i++) {
        worker.ack(hot);
        hot = worker.next("hot" + i);
      }
    }
  }

  @Test
  void anEventThatKeepsFailingIsParkedUntilAnOperatorRetriesOrSkipsIt() {
    publishKeyed("a1", "a2");
    try (StubWorker worker = worker(join().setMaxAttempts(2).setMinBackoffMs(300))) {
      LeasedEvent first = worker.next("a1");
      long failed = System.nanoTime();
      worker.nack(first, "declined");
      LeasedEvent second = worker.next("a1");
      assertThat(Duration.ofNanos(System.nanoTime() - failed))
          .isGreaterThan(Duration.ofMillis(290));
      assertThat(second.getDeliveryAttempt()).isEqualTo(2);
      assertThat(skip(offset(0))).as("it is leased").isZero();
      worker.nack(second, "declined again");

      FailingEvent parked = failing().get(0);
      assertThat(parked.getState()).isEqualTo(FailingState.FAILING_STATE_PARKED);
      assertThat(parked.getKey().toStringUtf8()).isEqualTo("a");
      assertThat(parked.getReason()).isEqualTo("declined again");
      assertThat(progress().getWork().getParkedEvents()).isEqualTo(1);
      assertThat(progress().getLagMs()).as("only a parked key waits").isZero();

      assertThat(retry(FailingSelection.newBuilder().setAllParked(true))).isEqualTo(1);
      worker.nack(worker.next("a1"), giveUp());
      assertThat(skip(offset(0))).isEqualTo(1);
      worker.ack(worker.next("a2"));
      assertThat(failing()).isEmpty();
      assertThat(progress().getWork().getSkippedEvents()).isEqualTo(1);
    }
  }

  @Test
  void failingEventsAreListedInPages() {
    publishKeyed("a1", "b1", "c1");
    try (StubWorker worker = worker(join())) {
      IntStream.range(0, 3).forEach(i -> worker.nack(worker.next(), giveUp()));
    }
    var request = ListFailingRequest.newBuilder().setGroup(group).setPageSize(2);
    ListFailingResponse first = work().listFailing(request.build());
    ListFailingResponse last =
        work().listFailing(request.setPageToken(first.getNextPageToken()).build());

    assertThat(first.getEventsList()).extracting(FailingEvent::getOffset).containsExactly(0L, 1L);
    assertThat(last.getEventsList()).extracting(FailingEvent::getOffset).containsExactly(2L);
    assertThat(last.getNextPageToken()).isEmpty();
  }

  @Test
  void anAnswerChangesOnlyTheLeaseThatItNames() {
    publishKeyed("a1");
    try (StubWorker worker = worker(join())) {
      LeasedEvent first = worker.next("a1");
      assertThat(worker.release(first)).isEqualTo(OK);
      LeasedEvent second = worker.next("a1");
      assertThat(second.getDeliveryAttempt()).isEqualTo(1);

      assertThat(worker.ack(first)).isEqualTo(ERROR_REASON_LEASE_EXPIRED);
      assertThat(worker.nack(first, giveUp())).isEqualTo(ERROR_REASON_LEASE_EXPIRED);
      assertThat(worker.ack("no ack id")).isEqualTo(ERROR_REASON_INVALID_ARGUMENT);
      assertThat(worker.ack("A".repeat(48))).isEqualTo(ERROR_REASON_LEASE_EXPIRED);
      try (StubWorker other = worker(join())) {
        assertThat(other.ack(second)).isEqualTo(ERROR_REASON_LEASE_EXPIRED);
      }
      assertThat(progress().getLagEvents()).isEqualTo(1);

      assertThat(worker.ack(second)).isEqualTo(OK);
      assertThat(worker.ack(second)).as("it is settled").isEqualTo(OK);
    }
  }

  @Test
  void aWorkerGetsNothingOfAKeyUntilItHasAnsweredItsExpiredLease() {
    publishKeyed("a1", "a2");
    try (StubWorker slow = worker(join().setLeaseMs(100))) {
      LeasedEvent expired = slow.next("a1");
      slow.awaitExpired(expired);
      try (StubWorker other = worker(join())) {
        LeasedEvent again = other.next("a1");
        assertThat(again.getDeliveryAttempt()).isEqualTo(2);
        assertThat(slow.values()).containsExactly("a1");
        assertThat(slow.ack(expired)).isEqualTo(ERROR_REASON_LEASE_EXPIRED);
      }
      assertThat(slow.next("a1").getDeliveryAttempt()).isEqualTo(3);
    }
  }

  @Test
  void leasesOutlastTheStreamAndTheLeader() {
    publishKeyed("a1", "b1", "a2");
    StubWorker before = worker(join().setSessionTimeoutMs(60_000));
    LeasedEvent kept = before.next("a1");
    before.next("b1");
    before.crash();
    var move =
        MoveLeaderRequest.newBuilder().setTopic(topic.getName()).setNodeId(stranger(topic, 0));
    assertThat(admin(1).moveLeader(move.build()).isInitialized()).isTrue();

    var resume =
        join()
            .setSessionToken(before.joined().getSessionToken())
            .setResumeCount(1)
            .setSessionTimeoutMs(60_000);
    try (StubWorker after =
        new StubWorker(cluster.channel(leader(topic, 0)), resume.addInProgress(kept.getAckId()))) {
      assertThat(after.joined().getResumed()).isTrue();
      assertThat(after.next("b1").getDeliveryAttempt()).as("it was not named").isEqualTo(1);
      assertThat(after.ack(kept)).isEqualTo(OK);
      after.next("a2");
    }
  }

  @Test
  void aMovedReplicaHasTheLeasesAndTheParkedEvents() {
    var single = CreateTopicRequest.newBuilder().setTopic(group + "-moved").setOwnRaftGroups(true);
    topic =
        admin(1).createTopic(single.setPartitions(1).setReplicationFactor(1).build()).getTopic();
    publishKeyed("a1", "b1", "c1", "a2", "b2");
    try (StubWorker worker = worker(join())) {
      LeasedEvent leased = worker.next("a1");
      worker.nack(worker.next("b1"), giveUp());
      worker.ack(worker.next("c1"));

      RaftGroupMoves moves = new RaftGroupMoves(cluster, topic.getName());
      List<Integer> target = List.of(stranger(topic, 0));
      until(() -> moves.propose(topic.getPartitions(0).getRaftGroup(), target));
      until(() -> moves.partition(1).getReplicasList().equals(target));

      assertThat(worker.ack(leased)).isEqualTo(OK);
      worker.next("a2");
      assertThat(failing()).extracting(FailingEvent::getOffset).containsExactly(1L);
    }
  }

  @Test
  void onlyTheEventThatCrashesItsWorkersIsParked() {
    publishKeyed("poison1", "good1");
    JoinWork.Builder join = join().setSessionTimeoutMs(100).setMaxAttempts(1);
    for (int i = 0; i < 2; i++) {
      StubWorker worker = worker(join);
      until(() -> worker.events().size() == 2);
      worker.crash();
      until(() -> progress().getWork().getLeasedEvents() == 0);
    }
    StubWorker alone = worker(join);
    alone.next("poison1");
    alone.crash();

    try (StubWorker last = worker(join)) {
      last.ack(last.next("good1"));
      until(() -> progress().getWork().getParkedEvents() == 1);
    }
    assertThat(alone.values()).containsExactly("poison1");
    assertThat(failing())
        .singleElement()
        .satisfies(one -> assertThat(one.getReason()).contains("stopped responding"));
  }

  @Test
  void retentionSettlesOpenEventsButALeaseStillBlocksItsKey() {
    publishKeyed("a1", "b1", "a2", "b2");
    try (StubWorker worker = worker(join())) {
      LeasedEvent leased = worker.next("a1");
      worker.nack(worker.next("b1"), giveUp());
      var trim = TrimPartitionRequest.newBuilder().setTopic(topic.getName()).setBeforeOffset(2);
      assertThat(admin(1).trimPartition(trim.build()).getLogStartOffset()).isEqualTo(2);

      worker.ack(worker.next("b2"));
      assertThat(worker.values()).doesNotContain("a2");
      assertThat(worker.ack(leased)).isEqualTo(OK);
      worker.ack(worker.next("a2"));
      assertThat(progress().getWork().getExpiredEvents()).isEqualTo(1);
      assertThat(failing()).isEmpty();
    }
  }

  @Test
  void aDeadLetterIsCopiedWithItsOriginAndThenItsKeyGoesOn() {
    Topic letters = create(1, 1).getTopic();
    publishKeyed("a1", "a2");
    try (StubWorker worker = worker(join().setDeadLetterTopic(letters.getName()))) {
      worker.nack(worker.next("a1"), giveUp());
      worker.next("a2");
    }
    Event copy =
        consumer(1)
            .fetch(FetchRequest.newBuilder().setTopic(letters.getName()).build())
            .getEvents(0)
            .getEvent();

    assertThat(copy.getValue().toStringUtf8()).isEqualTo("a1");
    assertThat(
            copy.getHeadersList().stream()
                .map(one -> one.getKey() + "=" + one.getValue().toStringUtf8()))
        .contains(
            "__dlq.errors.topic=" + topic.getName(),
            "__dlq.errors.offset=0",
            "__dlq.errors.delivery.count=1",
            "__dlq.errors.message=no such card");
    assertThat(progress().getWork().getDeadLetteredEvents()).isEqualTo(1);
  }

  @Test
  void anEventStaysParkedWhileItsDeadLetterTopicIsGone() {
    String letters = create(1, 1).getTopic().getName();
    publishKeyed("a1", "a2");
    try (StubWorker worker = worker(join().setDeadLetterTopic(letters))) {
      LeasedEvent event = worker.next("a1");
      var unused =
          admin(stranger(topic, 0))
              .deleteTopic(DeleteTopicRequest.newBuilder().setTopic(letters).build());
      worker.nack(event, giveUp());
      until(() -> failing().get(0).getDeadLetterError().contains(letters));
      assertThat(failing().get(0).getState()).isEqualTo(FailingState.FAILING_STATE_DEAD_LETTERING);
      assertThat(worker.values()).containsExactly("a1");

      assertThat(
              admin(1)
                  .createTopic(CreateTopicRequest.newBuilder().setTopic(letters).build())
                  .hasTopic())
          .isTrue();
      worker.next("a2");
    }
  }

  @Test
  void aJoinThatCannotWorkIsRefused() {
    var compacted = CreateTopicRequest.newBuilder().setTopic("compacted");
    compacted.getSettingsBuilder().setCleanup(Cleanup.CLEANUP_COMPACT);
    assertThat(admin(1).createTopic(compacted.build()).hasTopic()).isTrue();

    assertThat(refusal(join().setDeadLetterTopic("missing")))
        .isEqualTo(ERROR_REASON_TOPIC_NOT_FOUND);
    assertThat(refusal(join().setDeadLetterTopic("compacted")))
        .isEqualTo(ERROR_REASON_POLICY_VIOLATION);
    assertThat(
            Stream.of(
                    join().addTopics("topic-*").setDeadLetterTopic("topic-dead"),
                    join().setConcurrency(-1),
                    join().setLeaseMs(99),
                    join().setMinBackoffMs(2).setMaxBackoffMs(1),
                    join().setSessionToken("without a count"),
                    join().addInProgress("no ack id"),
                    join().clearTopics())
                .map(this::refusal))
        .containsOnly(ERROR_REASON_INVALID_ARGUMENT);
  }

  private ErrorReason refusal(JoinWork.Builder join) {
    return worker(join).responses.reason();
  }

  @Test
  void aConsumerGroupBecomesAWorkGroupAtItsOffsetsUntilItIsDeleted() {
    publishKeyed("a1", "a2", "a3");
    assertThat(commit(1)).isEqualTo(OK);
    assertThat(rejection(this::failing).reason()).isEqualTo(ERROR_REASON_GROUP_KIND);

    try (StubWorker worker = worker(join())) {
      worker.nack(worker.next("a2"), giveUp());
      assertThat(refusal(join().setUnordered(true))).isEqualTo(ERROR_REASON_GROUP_KIND);
      assertThat(commit(3)).isEqualTo(ERROR_REASON_GROUP_KIND);
    }
    try (StubWorker unordered = worker(join().setUnordered(true))) {
      unordered.next("a3");
    }
    assertThat(commit(3)).isEqualTo(ERROR_REASON_GROUP_KIND);

    var unused = groups().deleteGroup(DeleteGroupRequest.newBuilder().setGroup(group).build());
    assertThat(commit(0)).isEqualTo(OK);
    try (StubWorker again = worker(join())) {
      again.ack(again.next("a1"));
      assertThat(again.next("a2").getDeliveryAttempt()).isEqualTo(1);
    }
  }

  private ErrorReason commit(long offset) {
    var request = CommitOffsetsRequest.newBuilder().setGroup(group);
    request.addOffsetsBuilder().setTopic(topic.getName()).setOffset(offset);
    return GroupConsumerServiceGrpc.newBlockingStub(cluster.channel(1))
        .commitOffsets(request.build())
        .getResults(0)
        .getFailure()
        .getReason();
  }

  @Test
  void aResetForgetsWhatWasAckedAndParked() {
    publishKeyed("a1", "b1");
    try (StubWorker worker = worker(join())) {
      worker.nack(worker.next("a1"), giveUp());
      worker.ack(worker.next("b1"));
    }
    assertThat(progress().getCommittedOffset()).isZero();
    cluster.flotilla(0, "group", "reset", group, "--topic", topic.getName(), "--to", "0", "--yes");

    assertThat(failing()).isEmpty();
    try (StubWorker worker = worker(join())) {
      assertThat(worker.next("a1").getDeliveryAttempt()).isEqualTo(1);
      worker.next("b1");
    }
  }

  @Test
  void aGroupThatStartsAtTheEndGetsLaterEventsAndAllOfNewTopics() {
    publishKeyed("a1");
    // The end is taken at the time that the nodes agree on, which lags. A retry shows it has
    // passed.
    try (StubWorker other = worker(join().setGroup(group + "-other").setMinBackoffMs(500))) {
      other.nack(other.next("a1"), "not yet");
      other.ack(other.next("a1"));
    }
    String later = group + "-later";
    try (StubWorker worker =
        worker(join().addTopics(later).setStart(from(StartFrom.START_FROM_LATEST)))) {
      worker.joined();
      publishKeyed("a2");
      worker.next("a2");

      topic =
          admin(1).createTopic(CreateTopicRequest.newBuilder().setTopic(later).build()).getTopic();
      publishKeyed("b1");
      assertThat(worker.next("b1").getTopic()).isEqualTo(later);
    }
  }
}
