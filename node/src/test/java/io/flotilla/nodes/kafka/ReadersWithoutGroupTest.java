package io.flotilla.nodes.kafka;

import static io.flotilla.nodes.kafka.RawReads.fetch;
import static io.flotilla.nodes.kafka.RawReads.latest;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Their topic is created again. Like librdkafka before 2.1, they use names, and no epochs. */
class ReadersWithoutGroupTest {
  @AutoClose private static KafkaCluster cluster;
  private static Admin admin;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    cluster = new KafkaCluster(1, dir);
    admin = cluster.own(cluster.admin());
  }

  private static void create(String topic, String... values) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
    try (var producer = cluster.producer()) {
      for (String value : values) {
        var unused = producer.send(new ProducerRecord<>(topic, value));
      }
    }
  }

  /** Each reader has read the old topic to its end, at offset 2. The new one has three events. */
  private static void loseThePosition(String topic, RawClient... readers) throws Exception {
    create(topic, "old", "old");
    assertThat(readers).allSatisfy(one -> assertThat(fetch(one, topic, 0)).isEqualTo(Errors.NONE));
    admin.deleteTopics(List.of(topic)).all().get();
    create(topic, "first", "second", "third");
    assertThat(readers)
        .allSatisfy(one -> assertThat(fetch(one, topic, 2)).isEqualTo(Errors.OFFSET_OUT_OF_RANGE));
  }

  /** Some clients ask only in the program's next poll, and on another connection. */
  @Test
  void aReaderIsSentToTheStartAlsoIfItAsksMinutesLater() throws Exception {
    try (RawClient reader = new RawClient(cluster.port(1));
        RawClient second = new RawClient(cluster.port(1))) {
      loseThePosition("assigned", reader);
      cluster.nodes.clock.advance(Duration.ofMinutes(5));

      assertThat(List.of(latest(second, "assigned"), latest(reader, "assigned")))
          .containsExactly(0L, 0L);
      assertThat(fetch(reader, "assigned", 2)).isEqualTo(Errors.NONE);
    }
  }

  @Test
  void readersWithOneIdAreAllSentToTheStartUntilAMinuteAfterAFetch() throws Exception {
    try (RawClient reader = new RawClient(cluster.port(1));
        RawClient twin = new RawClient(cluster.port(1))) {
      loseThePosition("twins", reader, twin);
      assertThat(latest(reader, "twins")).isZero();
      assertThat(fetch(reader, "twins", 0)).isEqualTo(Errors.NONE);

      assertThat(List.of(latest(reader, "twins"), latest(twin, "twins"))).containsExactly(3L, 0L);
      cluster.nodes.clock.advance(Duration.ofMinutes(1));
      await().until(() -> latest(twin, "twins") == 3);
    }
  }

  @Test
  void aReaderThatFindsThatStartItselfSeesThePresentEnd() throws Exception {
    try (RawClient reader = new RawClient(cluster.port(1))) {
      loseThePosition("found", reader);

      assertThat(fetch(reader, "found", 0)).isEqualTo(Errors.NONE);
      assertThat(latest(reader, "found")).isEqualTo(3);
    }
  }
}
