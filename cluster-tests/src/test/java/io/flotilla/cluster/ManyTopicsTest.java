package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.StartPosition;
import io.flotilla.client.TopicDescription;
import io.flotilla.client.TopicResult;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Many topics are created and deleted in a few Raft groups, and no topic loses data. */
class ManyTopicsTest {
  private static final int GROUPS = 4;

  @RegisterExtension
  static final TestCluster cluster =
      TestCluster.of(3)
          .with(
              """
              partitions: {groups-per-node: %d}
              raft: {checkpoint-interval: 1s, log-keep-bytes: 0, log-keep-bytes-max: 0}"""
                  .formatted(GROUPS));

  private static List<String> names(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> prefix + "-" + i).toList();
  }

  private static List<TopicDescription> create(FlotillaClient client, List<String> names) {
    List<TopicResult> made =
        client.admin().createTopics(names.stream().map(name -> NewTopic.of(name, 1)).toList());
    assertThat(made).allSatisfy(one -> assertThat(one.rejection()).isNull());
    return made.stream().map(TopicResult::topic).map(Objects::requireNonNull).toList();
  }

  private static void publishToEach(FlotillaClient client, List<String> topics) {
    try (Producer producer = client.producer()) {
      CompletableFuture.allOf(
              topics.stream()
                  .map(topic -> producer.publish(topic, Event.of("key", "to " + topic)))
                  .toArray(CompletableFuture<?>[]::new))
          .join();
    }
  }

  private static Set<Long> ends(FlotillaClient client, List<String> topics) {
    return topics.stream()
        .flatMap(topic -> client.admin().listOffsets(topic, StartPosition.latest()).stream())
        .map(one -> Objects.requireNonNull(one.offset()))
        .collect(Collectors.toSet());
  }

  @Test
  @Tag("long")
  void topicsInSharedGroupsAreCreatedAndDeletedWithoutHarmingOthers() {
    List<String> stay = names("stay", 30);
    List<String> go = names("go", 30);
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      List<TopicDescription> made = create(client, stay);
      create(client, go);
      assertThat(made).allMatch(TopicDescription::ready);
      assertThat(made.stream().map(topic -> topic.partitions().get(0).raftGroup()).distinct())
          .as("they share what each node has")
          .hasSize(GROUPS);
      publishToEach(client, stay);
      publishToEach(client, go);

      cluster.kill(2);
      assertThat(client.admin().deleteTopics(go)).allMatch(one -> one.rejection() == null);
      publishToEach(client, stay);
      cluster.start(2); // It learns of the deletion from the metadata or from the groups' logs.
      cluster.awaitReady();
      cluster.kill(3);
      cluster.wipe(3);
      cluster.start(3);
      cluster.awaitReady();
      cluster.awaitWhole();

      create(client, go);
      assertThat(ends(client, go)).as("they begin anew").containsExactly(0L);
      publishToEach(client, go);
      assertThat(ends(client, go)).as("only what is new").containsExactly(1L);
      assertThat(ends(client, stay)).containsExactly(2L);
      for (String topic : List.of(stay.get(0), stay.get(29), go.get(0), go.get(29))) {
        assertThat(
                client.admin().verifyPartition(topic, 0, SOON, (from, reached, end) -> {}).equal())
            .as(topic)
            .isTrue();
      }
    }
  }

  /**
   * As many topics as a small cluster should hold. Timings are in docs/operating/performance.md.
   */
  @Test
  @Tag("campaign")
  void twoThousandTopicsAreCreatedWrittenToAndDeleted() {
    List<String> topics = names("many", 2_000);
    try (FlotillaClient client =
        FlotillaClient.builder(cluster.servers()).requestTimeout(SOON).build()) {
      assertThat(create(client, topics)).allMatch(TopicDescription::ready);
      publishToEach(client, topics);
      cluster.killAll();
      cluster.ids().forEach(cluster::start);
      cluster.awaitReady();
      publishToEach(client, topics);
      assertThat(ends(client, topics)).containsExactly(2L);
      assertThat(client.admin().deleteTopics(topics)).allMatch(one -> one.rejection() == null);
      Await.until("they are gone", SOON, () -> client.admin().listTopics("many").isEmpty());
    }
  }
}
