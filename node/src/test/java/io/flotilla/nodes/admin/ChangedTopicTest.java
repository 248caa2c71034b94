package io.flotilla.nodes.admin;

import static io.flotilla.junit.Waits.eventually;
import static io.flotilla.junit.Waits.retryUntil;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupConsumer;
import io.flotilla.client.GroupOptions;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ReadPositions;
import io.flotilla.client.StartPosition;
import io.flotilla.client.SubscribeOptions;
import io.flotilla.client.Subscriber;
import io.flotilla.client.TopicChange;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.TopicSettings;
import io.flotilla.node.config.GrpcConfig;
import io.flotilla.node.config.PartitionConfig;
import io.flotilla.nodes.fixture.ClusterFixture;
import io.flotilla.nodes.fixture.LocalCluster;
import io.flotilla.nodes.fixture.LogLines;
import io.flotilla.nodes.fixture.Responses;
import io.flotilla.nodes.recovery.OtherHistoryTest;
import io.flotilla.proto.types.v1.PartitionOffset;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.ConsumerServiceGrpc;
import io.flotilla.proto.v1.GroupConsumerServiceGrpc;
import io.flotilla.proto.v1.SubscribeRequest;
import io.flotilla.proto.v1.SubscribeResponse;
import io.flotilla.search.EventFilter;
import io.flotilla.search.EventQuery;
import io.flotilla.search.EventSearch;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Clients skip no event when their topic grows, or is deleted and created again.
 *
 * <p>Reported case: add partitions, and resume a subscription that began at latest.
 * https://github.com/apache/kafka/pull/10167
 */
class ChangedTopicTest {

  @TempDir static Path folder;
  private static LocalCluster cluster;
  private static FlotillaClient client;

  @BeforeAll
  static void start() throws Exception {
    cluster = LocalCluster.of(1, folder, GrpcConfig.defaults(), PartitionConfig.defaults());
    client = FlotillaClient.connect(cluster.servers().get(0));
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void aLateAcknowledgementForADeletedTopicCommitsNothingInItsSuccessor() {
    create("jobs");
    publish("jobs", 0, "old 0", "old 1");
    Responses<ConsumeRequest, ConsumeResponse> slow = new Responses<>();
    StreamObserver<ConsumeRequest> requests = join("jobs", false, slow);
    eventually(() -> delivered(slow).size() == 2);

    client.admin().deleteTopic("jobs");
    create("jobs");
    publish("jobs", 0, "new 0", "new 1", "new 2");
    eventually(() -> delivered(slow).size() == 5 || slow.rejection() != null);
    // The worker has only now processed "old 1". It has not read the later responses.
    ConsumeRequest.Builder ack = ConsumeRequest.newBuilder();
    ack.getAckBuilder().addProcessedBuilder().setTopic("jobs").setOffset(1);
    requests.onNext(ack.build());
    requests.onCompleted();
    slow.awaitEnd();

    Responses<ConsumeRequest, ConsumeResponse> next = new Responses<>();
    join("jobs", false, next);
    eventually(() -> delivered(next).contains("new 2"));
    next.cancel();
    assertThat(delivered(next)).containsExactly("new 0", "new 1", "new 2");
  }

  /** The node does not know which events such a member has. */
  @Test
  void aMemberThatFetchesByItselfCannotAcknowledgeEventsOfADeletedTopic() {
    create("tasks");
    Responses<ConsumeRequest, ConsumeResponse> slow = new Responses<>();
    StreamObserver<ConsumeRequest> requests = join("tasks", true, slow);
    eventually(() -> assignments(slow) == 1);

    client.admin().deleteTopic("tasks");
    create("tasks");
    publish("tasks", 0, "new 0", "new 1");
    eventually(() -> assignments(slow) == 2);
    ConsumeRequest.Builder ack = ConsumeRequest.newBuilder();
    ack.getAckBuilder().addProcessedBuilder().setTopic("tasks").setOffset(1);
    requests.onNext(ack.build());
    requests.onCompleted();
    slow.awaitEnd();

    assertThat(client.admin().committedOffsets("tasks", "tasks"))
        .extracting(each -> each.offset())
        .containsExactly(0L);
    assertThat(slow.seen())
        .flatMap(response -> response.getAcked().getResultsList())
        .anyMatch(result -> result.getFailure().getMessage().contains("CommitOffsets"));
  }

  @Test
  void aStubResumesInAddedPartitionsThatHadDeliveredNothing() {
    create("clicks");
    SubscribeRequest.Builder request = fromLatest("clicks");
    Responses<SubscribeRequest, SubscribeResponse> first = subscribe(request);
    first.await(1);
    grow("clicks", 3);
    publish("clicks", 0, "a");
    publish("clicks", 2, "b");
    eventually(() -> values(first.seen()).size() == 2);
    first.cancel();

    publish("clicks", 1, "while away");
    Map<Integer, Long> next = new TreeMap<>();
    for (SubscribeResponse response : first.seen()) {
      response.getStartedAtList().forEach(at -> next.put(at.getPartition(), at.getOffset()));
      response.getEventsList().forEach(one -> next.put(one.getPartition(), one.getOffset() + 1));
    }
    next.forEach((p, offset) -> request.addResumeBuilder().setPartition(p).setOffset(offset));

    assertThat(values(subscribe(request.setUntilEnd(true)).awaitEnd()))
        .containsExactly("while away");
  }

  @Test
  void aStubResumesAlthoughAnAddedPartitionHasLostItsFirstEvents() {
    create("views");
    grow("views", 2);
    publish("views", 1, "removed", "kept");
    client.admin().trimPartition("views", 1, 1);

    var resumed =
        subscribe(
            fromLatest("views").addResume(PartitionOffset.getDefaultInstance()).setUntilEnd(true));

    List<SubscribeResponse> responses = resumed.awaitEnd();
    assertThat(resumed.rejection()).isNull();
    assertThat(values(responses)).containsExactly("kept");
    assertThat(responses).flatMap(SubscribeResponse::getSkippedList).hasSize(1);
  }

  @Test
  void positionsIncludeAddedPartitionsBeforeTheyHaveResponded() {
    create("orders");
    var options = SubscribeOptions.builder().topic("orders").from(StartPosition.latest());
    ReadPositions saved;
    try (Subscriber subscriber = client.subscribe(options.build())) {
      saved = subscriber.positions();
    }
    grow("orders", 3);
    publish("orders", 0, "a");
    publish("orders", 1, "b");
    publish("orders", 2, "c");

    // The buffer holds one batch. The application saves its positions after each event, and ends.
    List<String> read = new ArrayList<>();
    for (int run = 0; run < 3; run++) {
      options.resume(saved).untilEnd(true).maxEvents(1).bufferBytes(1);
      try (Subscriber subscriber = client.subscribe(options.build())) {
        subscriber.forEach(event -> read.add(event.valueText()));
        saved = subscriber.positions();
      }
    }
    assertThat(read).containsExactlyInAnyOrder("a", "b", "c");
  }

  @Test
  void aSubscriberCountsTheEventsThatAnAddedPartitionHasLost() {
    create("visits");
    grow("visits", 2);
    publish("visits", 1, "removed", "kept");
    client.admin().trimPartition("visits", 1, 1);

    var options = SubscribeOptions.builder().topic("visits").resume(Map.of(0, 0L));
    try (Subscriber subscriber = client.subscribe(options.skipDeleted(true).build())) {
      assertThat(OtherHistoryTest.poll(subscriber, 1)).containsExactly("kept");
      assertThat(subscriber.missed()).isOne();
    }
  }

  @Test
  void aSubscriberThatResumesTooLatePassesOverRemovedEvents() {
    create("scans");
    var options = SubscribeOptions.builder().topic("scans").from(StartPosition.latest());
    try (Subscriber first = client.subscribe(options.build())) {
      options.resume(first.positions());
    }
    publish("scans", 0, "removed", "kept");
    client.admin().trimPartition("scans", 0, 1);

    try (Subscriber subscriber = client.subscribe(options.skipDeleted(true).build())) {
      assertThat(OtherHistoryTest.poll(subscriber, 1)).containsExactly("kept");
      assertThat(subscriber.missed()).isOne();
    }
  }

  @Test
  void eventsThatWereRemovedBeforeTheSubscriptionAreNotCounted() {
    client.admin().createTopic(NewTopic.of("calls", 2));
    for (int partition = 0; partition < 2; partition++) {
      publish("calls", partition, "old", "first");
      client.admin().trimPartition("calls", partition, 1);
    }

    // The buffer holds one batch, so only one partition responds.
    var options = SubscribeOptions.builder().topic("calls").from(StartPosition.earliest());
    options.untilEnd(true).skipDeleted(true).bufferBytes(1);
    try (Subscriber subscriber = client.subscribe(options.build())) {
      eventually(() -> !subscriber.positions().offsets().isEmpty());
      client.admin().trimPartition("calls", 0, 2);
      client.admin().trimPartition("calls", 1, 2);
      subscriber.forEach(event -> {});
      assertThat(subscriber.missed()).isOne();
    }
  }

  @Test
  void aSearchPassesOverEventsThatAreRemovedMeanwhile() throws Exception {
    create("logs");
    publish("logs", 0, "removed", "kept");
    var all = new EventFilter(null, List.of(), List.of());
    var query =
        new EventQuery("logs", List.of(), StartPosition.earliest(), StartPosition.latest(), all, 9);
    EventSearch search = new EventSearch(client, query);
    client.admin().trimPartition("logs", 0, 1);

    List<String> found = new ArrayList<>();
    search.run(events -> events.forEach(event -> found.add(event.valueText())));

    assertThat(found).containsExactly("kept");
  }

  @Test
  void aMemberWithoutAListenerWarnsOfRemovedEvents() {
    create("bills");
    publish("bills", 0, "removed", "kept");
    var options = GroupOptions.builder().group("b").topics("bills").from(StartPosition.earliest());
    try (LogLines log = LogLines.of("io.flotilla.client", Level.WARN)) {
      try (GroupConsumer member = client.join(options.build())) {
        assertThat(OtherHistoryTest.poll(member, 2)).hasSize(2);
        client.admin().trimPartition("bills", 0, 1);
        member.seek(new TopicPartition("bills", 0), 0);
        assertThat(OtherHistoryTest.poll(member, 1)).containsExactly("kept");
      }
      try (GroupConsumer next = client.join(options.build())) { // The committed offset is still 0.
        assertThat(OtherHistoryTest.poll(next, 1)).containsExactly("kept");
      }
      assertThat(log.with("offsets 0 to 0 of bills-0")).hasSize(2);
    }
  }

  @Test
  void overAThousandPartitionsAreReadThroughALoadBalancer() {
    create("wide");
    grow("wide", 1_001);
    publish("wide", 0, "first");
    publish("wide", 1_000, "last");

    var options = SubscribeOptions.builder().topic("wide").from(StartPosition.earliest());
    try (FlotillaClient proxied = proxied();
        Subscriber subscriber = proxied.subscribe(options.build())) {
      assertThat(OtherHistoryTest.poll(subscriber, 2)).containsExactlyInAnyOrder("first", "last");
    }
  }

  @Test
  void aProducerBehindALoadBalancerLearnsOfAddedPartitions() {
    create("users");
    try (FlotillaClient proxied = proxied();
        Producer producer = proxied.producer()) {
      producer.publish("users", Event.of("before")).join();
      grow("users", 2);
      retryUntil(() -> producer.publish("users", 1, Event.of("after")).join().partition() == 1);
    }
  }

  private static FlotillaClient proxied() {
    return FlotillaClient.builder(cluster.servers().get(0)).routeToLeaders(false).build();
  }

  private static void create(String topic) {
    client.admin().createTopic(NewTopic.of(topic, 1));
  }

  private static void grow(String topic, int partitions) {
    client.admin().alterTopic(TopicChange.of(topic, TopicSettings.NONE).withPartitions(partitions));
  }

  private static void publish(String topic, int partition, String... values) {
    try (Producer producer = client.producer()) {
      for (String value : values) {
        producer.publish(topic, partition, Event.of(value)).join();
      }
    }
  }

  private static StreamObserver<ConsumeRequest> join(
      String topic, boolean assignmentsOnly, Responses<ConsumeRequest, ConsumeResponse> responses) {
    var requests = GroupConsumerServiceGrpc.newStub(cluster.channel(1)).consume(responses);
    ConsumeRequest.Builder request = ConsumeRequest.newBuilder();
    request
        .getJoinBuilder()
        .setGroup(topic)
        .addTopics(topic)
        .setAssignmentsOnly(assignmentsOnly)
        .setStart(ClusterFixture.from(StartFrom.START_FROM_EARLIEST));
    requests.onNext(request.build());
    return requests;
  }

  private static int assignments(Responses<ConsumeRequest, ConsumeResponse> responses) {
    return responses.seen().stream().mapToInt(one -> one.getAssigned().getPartitionsCount()).sum();
  }

  private static List<String> delivered(Responses<ConsumeRequest, ConsumeResponse> responses) {
    return responses.seen().stream()
        .flatMap(response -> response.getDelivery().getEventsList().stream())
        .map(received -> received.getEvent().getValue().toStringUtf8())
        .toList();
  }

  private static SubscribeRequest.Builder fromLatest(String topic) {
    return SubscribeRequest.newBuilder()
        .setTopic(topic)
        .setStart(ClusterFixture.from(StartFrom.START_FROM_LATEST));
  }

  private static Responses<SubscribeRequest, SubscribeResponse> subscribe(
      SubscribeRequest.Builder request) {
    Responses<SubscribeRequest, SubscribeResponse> responses = new Responses<>();
    ConsumerServiceGrpc.newStub(cluster.channel(1)).subscribe(request.build(), responses);
    return responses;
  }

  private static List<String> values(List<SubscribeResponse> responses) {
    return responses.stream()
        .flatMap(response -> response.getEventsList().stream())
        .map(received -> received.getEvent().getValue().toStringUtf8())
        .toList();
  }
}
