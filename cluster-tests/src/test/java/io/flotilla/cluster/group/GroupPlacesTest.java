package io.flotilla.cluster.group;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.CommittedOffset;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupConsumer;
import io.flotilla.client.GroupListener;
import io.flotilla.client.GroupOptions;
import io.flotilla.client.GroupPartitionDescription;
import io.flotilla.client.Producer;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.StartPosition;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests a group's start position and remaining offsets in topics that no member reads yet, or any
 * more.
 */
class GroupPlacesTest {
  @RegisterExtension static final TestCluster cluster = TestCluster.shared();

  private static @Nullable FlotillaClient client;

  @BeforeAll
  static void connect() {
    client = FlotillaClient.connect(cluster.servers());
  }

  @AfterAll
  static void disconnect() {
    client().close();
  }

  private static FlotillaClient client() {
    if (client == null) {
      throw new IllegalStateException("not connected");
    }
    return client;
  }

  /** Use case: subscribe to a topic with a typo in its name. */
  @Test
  void aMemberOfAnUnknownTopicGetsASuggestionAndWaits() {
    cluster.createTopic("places-orders", 1);
    AtomicReference<String> told = new AtomicReference<>("");
    GroupListener listener =
        new GroupListener() {
          @Override
          public void missing(String topic, @Nullable String similar) {
            told.set(topic + " or " + similar);
          }
        };
    try (GroupConsumer member = join("places-missing", listener, "places-ordres")) {
      Await.until(
          "it is told",
          SOON,
          () -> {
            assertThat(member.poll(Duration.ofMillis(50))).isEmpty();
            return "places-ordres or places-orders".equals(told.get());
          });
      cluster.createTopic("places-ordres", 1);
      publish("places-ordres", 1);
      assertThat(member.poll(SOON)).hasSize(1);
    }
  }

  /** Use case: group reset of a group that does not exist yet. */
  @Test
  void aNewGroupStartsAtItsResetPosition() {
    cluster.createTopic("places-reset", 1);
    publish("places-reset", 3);
    for (boolean dryRun : List.of(true, false)) {
      assertThat(
              client()
                  .admin()
                  .resetGroup(
                      "places-new", "places-reset", List.of(), StartPosition.earliest(), dryRun))
          .allMatch(reset -> reset.oldOffset() == null && reset.newOffset() == 0);
    }
    try (GroupConsumer member = join("places-new", GroupOptions.NO_LISTENER, "places-reset")) {
      assertThat(member.poll(SOON)).extracting(ReceivedEvent::offset).startsWith(0L);
    }
  }

  /** Use case: a group's members stop reading one of its topics. */
  @Test
  void offsetsThatNoMemberReadsAreNoLagAndAreRemovedSeparately() {
    cluster.createTopic("places-read", 1);
    cluster.createTopic("places-left", 1);
    String group = "places-some";
    for (String topic : List.of("places-read", "places-left")) {
      client().admin().resetGroup(group, topic, List.of(), StartPosition.earliest(), false);
      publish(topic, 5);
    }
    assertThat(lag(group, "places-left")).as("nobody reads at all").isEqualTo(5);

    try (GroupConsumer member = join(group, GroupOptions.NO_LISTENER, "places-read")) {
      assertThat(member.poll(SOON)).isNotEmpty();
      assertThat(lag(group, "places-read")).isEqualTo(5);
      assertThat(lag(group, "places-left")).isZero();
      assertThatThrownBy(() -> client().admin().deleteGroupTopic(group, "places-read", false))
          .hasMessageContaining("places-read");
      client().admin().deleteGroupTopic(group, "places-left", false);
      assertThat(client().admin().committedOffsets(group, "places-left"))
          .extracting(CommittedOffset::offset)
          .containsOnlyNulls();
      assertThat(client().admin().committedOffsets(group, "places-read"))
          .extracting(CommittedOffset::offset)
          .containsExactly(0L);
    }
  }

  private static long lag(String group, String topic) {
    return client().admin().describeGroup(group).partitions().stream()
        .filter(each -> each.partition().topic().equals(topic))
        .map(GroupPartitionDescription::progress)
        .mapToLong(progress -> progress == null ? -1 : progress.lagEvents())
        .sum();
  }

  private static GroupConsumer join(String group, GroupListener listener, String topic) {
    return client()
        .join(
            GroupOptions.builder()
                .group(group)
                .topics(topic)
                .from(StartPosition.latest())
                .listener(listener)
                .build());
  }

  private static void publish(String topic, int events) {
    try (Producer producer = client().producer()) {
      for (int i = 0; i < events; i++) {
        producer.publish(topic, Event.of("key", "event " + i)).join();
      }
    }
  }
}
