package io.flotilla.cluster.ecosystem;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.harness.Typed;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Spring Kafka, with the program in {@code cluster-tests/src/test/kafka/spring}. */
@Tag("campaign")
class SpringTest {
  @RegisterExtension static final TestCluster cluster = TestCluster.of(1).withKafka();
  @RegisterExtension final Programs programs = new Programs();

  private final Clients flotilla = Clients.of(cluster.kafkaServers());

  @Test
  void anApplicationDeclaresTopicsSendsListensAndContinuesAfterARestart() throws Exception {
    programs.compile(Jars.SPRING, "Shop");

    Typed first = programs.start("Shop " + cluster.kafkaServers() + " 2 3600000 tea bad rum jam");
    var deadLetters = flotilla.readUntil("orders-dlt", read -> !read.isEmpty());
    assertThat(deadLetters).extracting(ConsumerRecord::value).containsExactly("bad");
    assertThat(handled(first, 3)).containsExactlyInAnyOrder("tea", "rum", "jam");
    assertTopic(2, "3600000");

    Typed second = programs.start("Shop " + cluster.kafkaServers() + " 4 7200000 oil egg ham fig");
    assertThat(handled(second, 4)).containsExactlyInAnyOrder("oil", "egg", "ham", "fig");
    assertTopic(4, "7200000");
    assertThat(second.said()).doesNotContain("ERROR");
    assertThat(flotilla.read("orders-dlt")).hasSize(1);
  }

  /** Stops the program when it has handled this many orders. */
  private static List<String> handled(Typed program, int count) {
    Await.until(count + " orders are handled", SOON, () -> handled(program).size() >= count);
    program.stop(SOON);
    return handled(program);
  }

  private static List<String> handled(Typed program) {
    return program
        .said()
        .lines()
        .filter(line -> line.startsWith("handled "))
        .map(line -> line.substring("handled ".length()))
        .toList();
  }

  private void assertTopic(int partitions, String retention) throws Exception {
    try (var consumer = flotilla.consumer()) {
      assertThat(consumer.partitionsFor("orders")).hasSize(partitions);
    }
    assertThat(flotilla.setting("orders", "retention.ms")).isEqualTo(retention);
  }
}
