package io.flotilla.nodes.publish;

import static io.flotilla.client.ScheduleStatus.State.CANCELLED;
import static io.flotilla.client.ScheduleStatus.State.PUBLISHED;
import static io.flotilla.client.ScheduleStatus.State.UNKNOWN;
import static io.flotilla.client.ScheduleStatus.State.WAITING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.Cleanup;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.ScheduleStatus;
import io.flotilla.client.ScheduledEvent;
import io.flotilla.client.Scheduler;
import io.flotilla.client.TopicChange;
import io.flotilla.client.TopicSettings;
import io.flotilla.nodes.fixture.ClusterFixture;
import io.flotilla.nodes.fixture.LocalCluster;
import io.flotilla.proto.v1.FetchRequest;
import io.flotilla.proto.v1.ListScheduledRequest;
import io.flotilla.proto.v1.ListScheduledResponse;
import io.flotilla.proto.v1.ScheduleEventRequest;
import io.flotilla.proto.v1.ScheduleServiceGrpc;
import io.flotilla.proto.v1.Topic;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Events are scheduled, cancelled and listed through any of three nodes. */
@Timeout(60)
class ScheduledEventsTest extends ClusterFixture {

  private static final Duration DAY = Duration.ofDays(1);

  private static FlotillaClient client;
  private static Scheduler scheduler;

  @BeforeAll
  static void connect() {
    client = FlotillaClient.connect(String.join(",", cluster.servers()));
    scheduler = client.scheduler();
  }

  @AfterAll
  static void disconnect() {
    client.close();
  }

  private static ScheduleServiceGrpc.ScheduleServiceBlockingStub stub(int node) {
    return ScheduleServiceGrpc.newBlockingStub(cluster.channel(node))
        .withDeadlineAfter(20, TimeUnit.SECONDS);
  }

  private static void awaitEvents(String topic, String... values) {
    await()
        .pollInterval(Duration.ofMillis(20))
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(() -> assertThat(LocalCluster.read(client, topic)).containsExactly(values));
  }

  private static void pause(String topic, boolean paused) {
    client.admin().alterTopic(TopicChange.of(topic, TopicSettings.NONE.withSchedulePaused(paused)));
    await()
        .pollInterval(Duration.ofMillis(5))
        .until(
            () ->
                IntStream.rangeClosed(1, 3)
                    .filter(cluster::runs)
                    .mapToObj(node -> cluster.router(node).image().existingTopic(topic, 0))
                    .allMatch(known -> known.settings().getSchedulePaused() == paused));
  }

  @Test
  void anEventAppearsOnceWhenItIsDueAndHasItsDueTime() {
    Topic topic = create(1, 3).getTopic();
    String name = topic.getName();
    Event event = Event.of("cart-7", "soon".repeat(1_000));
    scheduler.schedule(name, "later", Event.of("later"), DAY);

    ScheduleStatus first = scheduler.schedule(name, "a", event, Duration.ofMillis(300));

    assertThat(first.state()).isEqualTo(WAITING);
    awaitEvents(name, "soon".repeat(1_000));
    var fetch = FetchRequest.newBuilder().setTopic(name).build();
    var read = consumer(leader(topic, 0)).fetch(fetch).getEvents(0);
    Instant due = Instant.ofEpochMilli(read.getEvent().getTimestampUnixMs());
    assertThat(due).isEqualTo(first.due());
    assertThat(read.getAppendTimeUnixMs()).isGreaterThan(due.toEpochMilli() - 50); // Clocks differ.
    ScheduleStatus published = new ScheduleStatus(PUBLISHED, 0, due, 0L);
    assertThat(scheduler.schedule(name, "a", event, Duration.ofMillis(300))).isEqualTo(published);
    assertThat(scheduler.cancel(name, "a", "cart-7")).isEqualTo(published);
    assertThat(scheduler.list(name).map(ScheduledEvent::id)).containsExactly("later");
    assertThat(client.admin().describeTopic(name, true).scheduledEvents()).isEqualTo(1);
  }

  @Test
  void theManualsExampleCancelsItsReminder() {
    client.admin().createTopic(NewTopic.of("reminders", 1));

    // --8<-- [start:schedule]
    Scheduler scheduler = client.scheduler();
    Event reminder = Event.of("cart-7", "Your cart is waiting.");
    scheduler.schedule("reminders", "first-reminder", reminder, Duration.ofHours(24));

    ScheduleStatus status = scheduler.cancel("reminders", "first-reminder", "cart-7");
    // --8<-- [end:schedule]

    assertThat(status.state()).isEqualTo(CANCELLED);
  }

  @Test
  void aCancellationHoldsAlsoIfItArrivesFirst() {
    String topic = topic().getName();
    scheduler.schedule(topic, "a", Event.of("a"), DAY);

    assertThat(scheduler.cancel(topic, "a", "another key").state()).isEqualTo(UNKNOWN);
    assertThat(scheduler.cancel(topic, "a").state()).isEqualTo(CANCELLED);
    assertThat(scheduler.cancel(topic, "b").state()).isEqualTo(UNKNOWN);

    for (String id : List.of("a", "b")) {
      assertThatThrownBy(() -> scheduler.schedule(topic, id, Event.of(id), DAY))
          .hasMessageContaining("were cancelled");
    }
    assertThat(scheduler.list(topic)).isEmpty();
  }

  @Test
  void aHigherRevisionReplacesAnEventInAnyStateAndALateRetryUndoesNothing() {
    String topic = create(1, 1).getTopic().getName();
    scheduler.schedule(topic, "a", Event.of("waits"), DAY);
    scheduler.withRevision(1).schedule(topic, "a", Event.of("replaces it"), DAY);
    assertThatThrownBy(() -> scheduler.schedule(topic, "a", Event.of("waits"), DAY))
        .hasMessageContaining("revision 1");
    assertThatThrownBy(() -> scheduler.cancel(topic, "a")).hasMessageContaining("revision 1");
    assertThat(scheduler.list(topic).map(ScheduledEvent::revision)).containsExactly(1L);

    cluster.flotilla(0, "scheduled", "cancel", topic, "a", "--revision", "1");
    cluster.flotilla(
        0, "publish", topic, "--value", "first", "--in", "1ms", "--id", "a", "--revision", "2");
    awaitEvents(topic, "first");

    assertThat(scheduler.withRevision(4).cancel(topic, "a").state()).isEqualTo(PUBLISHED);
    assertThatThrownBy(() -> scheduler.withRevision(3).schedule(topic, "a", Event.of("late"), DAY))
        .hasMessageContaining("revision 4");
    scheduler.withRevision(5).schedule(topic, "a", Event.of("second"), Duration.ZERO);
    awaitEvents(topic, "first", "second");
  }

  @Test
  void eventsAreFoundAfterPartitionsWereAdded() {
    String topic = create(1, 1).getTopic().getName();
    List<String> keys = List.of("a", "b", "c", "d", "e", "f");
    keys.forEach(key -> scheduler.schedule(topic, "id", Event.of(key, key), DAY));

    cluster.flotilla(0, "topic", "alter", topic, "--partitions", "3", "--yes");

    for (String key : keys) {
      assertThat(scheduler.schedule(topic, "id", Event.of(key, key), DAY).partition()).isZero();
      assertThat(
              scheduler
                  .withRevision(1)
                  .schedule(topic, "id", Event.of(key, "new"), DAY)
                  .partition())
          .isZero();
      assertThat(scheduler.withRevision(1).cancel(topic, "id", key).state()).isEqualTo(CANCELLED);
    }
    assertThat(keys.stream().map(key -> scheduler.schedule(topic, "new", Event.of(key, key), DAY)))
        .anyMatch(status -> status.partition() > 0);
    assertThat(scheduler.list(topic).map(ScheduledEvent::id)).hasSize(6).containsOnly("new");
  }

  @Test
  void pagesListAllPartitionsByDueTime() {
    String topic = topic().getName();
    Instant tomorrow = Instant.now().plus(DAY);
    for (int i = 0; i < 30; i++) {
      // The large keys end some pages early.
      Event event = Event.of(i % 2 == 0 ? null : ("" + i).repeat(32_000), "x");
      scheduler.schedule(topic, "" + i, event, tomorrow.minusSeconds(i / 4));
    }

    List<String> ids = new ArrayList<>();
    var request = ListScheduledRequest.newBuilder().setTopic(topic).setPageSize(4);
    do {
      ListScheduledResponse page = stub(ids.size() % 3 + 1).listScheduled(request.build());
      assertThat(page.getEventsCount()).isBetween(1, 4);
      page.getEventsList().forEach(event -> ids.add(event.getId()));
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());

    assertThat(ids).hasSize(30).doesNotHaveDuplicates();
    assertThat(scheduler.list(topic).map(ScheduledEvent::id)).containsExactlyElementsOf(ids);
    assertThat(scheduler.list(topic).map(ScheduledEvent::due).toList()).isSorted();
  }

  @Test
  void badRequestsAreRejectedAndScheduleNothing() {
    String topic = topic().getName();
    var good = ScheduleEventRequest.newBuilder().setTopic(topic).setId("a");
    var request = good.setEvent(event("a")).setDelayMs(DAY.toMillis()).build();
    stub(1).scheduleEvent(request);
    String compacted = topic + "-compacted";
    client
        .admin()
        .createTopic(
            NewTopic.of(compacted, 1)
                .withSettings(TopicSettings.NONE.withCleanup(Cleanup.COMPACT)));

    rejects("SCHEDULE_ID_USED", request.toBuilder().setEvent(event("b")));
    rejects("SCHEDULE_ID_USED", request.toBuilder().setDelayMs(1));
    rejects("INVALID_ARGUMENT", request.toBuilder().clearId());
    rejects("INVALID_ARGUMENT", request.toBuilder().setId("x".repeat(201)));
    rejects("INVALID_ARGUMENT", request.toBuilder().clearEvent());
    rejects("INVALID_ARGUMENT", request.toBuilder().clearDue());
    rejects("INVALID_ARGUMENT", request.toBuilder().setDelayMs(-1));
    rejects("INVALID_ARGUMENT", request.toBuilder().setDelayMs(Long.MAX_VALUE));
    rejects("INVALID_ARGUMENT", request.toBuilder().setPublishAtUnixMs(Long.MAX_VALUE));
    rejects("EVENT_TOO_LARGE", request.toBuilder().setEvent(event("x".repeat(1 << 20))));
    rejects("TOPIC_NOT_FOUND", request.toBuilder().setTopic("missing"));
    rejects("WRONG_TOPIC_INCARNATION", request.toBuilder().setTopicId(999_999));
    rejects("MISSING_KEY", request.toBuilder().setTopic(compacted));
    var list = ListScheduledRequest.newBuilder().setTopic(topic).setPageToken("x").build();
    assertThat(rejection(() -> stub(1).listScheduled(list))).hasMessageContaining("page_token");
    assertThat(scheduler.list(topic)).hasSize(1);
  }

  private static void rejects(String reason, ScheduleEventRequest.Builder request) {
    for (int node = 1; node <= 2; node++) {
      var stub = stub(node);
      assertThat(rejection(() -> stub.scheduleEvent(request.build())).reason().name())
          .isEqualTo("ERROR_REASON_" + reason);
    }
  }

  @Test
  void theNextLeaderAndARestartedNodePublishWhatIsDue() {
    Topic topic = create(1, 3).getTopic();
    String name = topic.getName();
    pause(name, true);
    String large = "b".repeat(1_000_000);
    scheduler.schedule(name, "a", Event.of("a"), Instant.EPOCH);
    scheduler.schedule(name, "b", Event.of(large), Duration.ZERO);
    scheduler.schedule(name, "c", Event.of("c"), Duration.ofMillis(20));
    String spread = topic().getName(); // Each node has the only replica of one partition.
    pause(spread, true);
    List<String> ids = List.of("0", "1", "2", "3", "4", "5", "6", "7");
    assertThat(ids.stream().map(id -> scheduler.schedule(spread, id, Event.of(id), Duration.ZERO)))
        .extracting(ScheduleStatus::partition)
        .contains(0, 1, 2);
    int leader = leader(topic, 0);

    cluster.kill(leader);

    assertThat(scheduler.list(name)).hasSize(3);
    pause(name, false);
    pause(spread, false);
    awaitEvents(name, "a", large, "c");
    cluster.begin(leader).join();
    await().atMost(Duration.ofSeconds(30)).until(() -> scheduler.list(spread).findAny().isEmpty());
    assertThat(LocalCluster.read(client, spread)).containsExactlyInAnyOrderElementsOf(ids);
  }
}
