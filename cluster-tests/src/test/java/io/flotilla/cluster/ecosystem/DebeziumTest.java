package io.flotilla.cluster.ecosystem;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.harness.Typed;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Kafka Connect in distributed mode keeps its state in Flotilla, and runs Debezium. */
@Tag("campaign")
class DebeziumTest {
  private static final JsonMapper JSON = JsonMapper.shared();
  private static final String TOPIC = "shop.public.customers";

  @RegisterExtension static final TestCluster cluster = TestCluster.of(1).withKafka();
  @RegisterExtension final Programs programs = new Programs();

  private final Clients flotilla = Clients.of(cluster.kafkaServers());

  @Test
  void aRestartedWorkerContinuesAfterTheSnapshotAndTheChanges() throws Exception {
    Postgres postgres = Postgres.start(programs);
    postgres.sql("create table customers (id int primary key, name text)");
    postgres.sql("insert into customers select n, 'first' from generate_series(1, 200) n");
    Connect connect = new Connect(programs, cluster.kafkaServers(), Jars.DEBEZIUM);
    Typed worker = programs.start(Connect.COMMAND);
    connect.awaitHealthy(worker);
    connect.createConnector("shop", config(postgres));
    List<String> expected = new ArrayList<>();
    IntStream.rangeClosed(1, 200).forEach(id -> expected.add(id + " r first"));
    awaitChanges(expected);

    postgres.sql("update customers set name = 'second' where id = 1");
    postgres.sql("delete from customers where id = 2");
    postgres.sql("insert into customers values (201, 'new')");
    expected.addAll(List.of("1 u second", "2 d ", "2 tombstone", "201 c new"));
    awaitChanges(expected);
    flotilla.readUntil("__debezium-heartbeat.shop", heartbeats -> !heartbeats.isEmpty());
    assertThat(worker.said()).doesNotContain("] ERROR ");

    worker.stop(SOON);
    cluster.restart(1);
    cluster.awaitReady();
    postgres.sql("update customers set name = 'third' where id = 1");
    Typed restarted = programs.start(Connect.COMMAND);
    connect.awaitHealthy(restarted);
    postgres.sql("insert into customers values (202, 'newer')");

    // Without its stored offsets, the connector would take a second snapshot.
    expected.addAll(List.of("1 u third", "202 c newer"));
    awaitChanges(expected);
    Await.until(
        "the task's status is stored",
        SOON,
        () ->
            connect
                .get("/connectors/shop/status")
                .at("/tasks/0/state")
                .asString()
                .equals("RUNNING"));
    assertThat(connect.get("/connectors/shop/offsets").at("/offsets/0/offset/lsn").asLong())
        .isPositive();
    assertThat(flotilla.setting("connect-offsets", "cleanup.policy")).isEqualTo("compact");
    assertThat(restarted.said()).doesNotContain("] ERROR ");
  }

  private static String config(Postgres postgres) {
    return """
    {
      "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
      "plugin.name": "pgoutput",
      "database.hostname": "127.0.0.1",
      "database.port": "%d",
      "database.user": "postgres",
      "database.dbname": "postgres",
      "topic.prefix": "shop",
      "heartbeat.interval.ms": "1000",
      "topic.creation.default.partitions": "3",
      "topic.creation.default.replication.factor": "-1"
    }
    """
        .formatted(postgres.port());
  }

  /** The topic has these changes and no others, and those of each row are in order. */
  private void awaitChanges(List<String> expected) throws IOException {
    List<String> changes = new ArrayList<>();
    for (var record : flotilla.readUntil(TOPIC, read -> read.size() >= expected.size())) {
      String id = JSON.readTree(record.key()).at("/payload/id").asString();
      if (record.value() == null) {
        changes.add(id + " tombstone");
      } else {
        JsonNode change = JSON.readTree(record.value()).path("payload");
        changes.add(
            id + " " + change.path("op").asString() + " " + change.at("/after/name").asString());
      }
    }
    assertThat(byRow(changes)).isEqualTo(byRow(expected));
  }

  private static Map<String, List<String>> byRow(List<String> changes) {
    return changes.stream().collect(Collectors.groupingBy(change -> change.split(" ", 2)[0]));
  }
}
