package io.flotilla.nodes.released;

import static io.flotilla.nodes.released.Calls.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.proto.v1.AccessServiceGrpc;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.AtomicServiceGrpc;
import io.flotilla.proto.v1.BackupServiceGrpc;
import io.flotilla.proto.v1.ClusterServiceGrpc;
import io.flotilla.proto.v1.ConsumerServiceGrpc;
import io.flotilla.proto.v1.GroupConsumerServiceGrpc;
import io.flotilla.proto.v1.Job;
import io.flotilla.proto.v1.OpenProducerResponse;
import io.flotilla.proto.v1.ProducerServiceGrpc;
import io.flotilla.proto.v1.PublishResponse;
import io.flotilla.proto.v1.RestoreState;
import io.flotilla.proto.v1.ScheduleServiceGrpc;
import io.flotilla.proto.v1.WorkServiceGrpc;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** What clients do to the cluster of an archive. Use each feature that stores something here. */
final class Scenario {
  /** Kafka, transactions, work groups, scheduled events and the backup need this level. */
  static final int TRANSACTIONS_LEVEL = 3;

  /** Some events have timestamps just before this time, and some just after it. */
  static final long TIME_MS = 1_700_000_000_000L;

  static final String PASSWORD = "a password for tests";

  /** The events of "prices" that are written again. */
  static final int PRICES = 100;

  private static final long CENTURY_MS = Duration.ofDays(36_500).toMillis();

  private Scenario() {}

  static int level(Calls admin) {
    return admin.call(ClusterServiceGrpc.getDescribeClusterMethod(), "").getFeatureLevel();
  }

  static void upgrade(Calls admin) {
    eventually()
        .until(
            () -> admin.call(ClusterServiceGrpc.getUpgradeClusterMethod(), "").getFeatureLevel(),
            level -> level >= TRANSACTIONS_LEVEL);
  }

  static void create(Calls admin, String topic, int partitions, String settings) {
    admin.call(
        AdminServiceGrpc.getCreateTopicMethod(),
        "topic: '%s' partitions: %d settings {%s}".formatted(topic, partitions, settings));
  }

  static void alter(Calls admin, String topic, String change) {
    admin.call(AdminServiceGrpc.getAlterTopicMethod(), "topic: '" + topic + "' " + change);
  }

  static PublishResponse publish(Calls user, String topic, String request) {
    return user.call(ProducerServiceGrpc.getPublishMethod(), "topic: '" + topic + "' " + request);
  }

  static PublishResponse publishLarge(Calls user, String topic, String key, int bytes) {
    return publish(user, topic, "events {key: '%s' value: '%s'}".formatted(key, "x".repeat(bytes)));
  }

  /** Uses what 0.1.0 had. Returns the token of the user "alice". */
  static String basics(Calls admin) {
    create(admin, "deleted", 1, "");
    create(admin, "orders", 2, "retention_ms: " + CENTURY_MS + " retention_bytes: 1073741824");
    create(admin, "stock", 1, "cleanup: CLEANUP_COMPACT compaction_lag_min_ms: 0");
    alter(admin, "stock", "set {tombstone_retention_ms: " + CENTURY_MS + "}");
    publish(admin, "deleted", "events {value: 'gone'}");
    admin.call(AdminServiceGrpc.getDeleteTopicMethod(), "topic: 'deleted'");
    orders(admin, "first");
    alter(admin, "orders", "partitions: 3");
    orders(admin, "second");
    admin.call(AdminServiceGrpc.getTrimPartitionMethod(), "topic: 'orders' before_offset: 1");
    publish(
        admin,
        "stock",
        """
        events {key: 'a' value: '1'} events {key: 'b' value: '2'} events {key: 'c' value: '3'}
        events {key: 'a' value: '4'} events {key: 'b'}\
        """);
    eventually().until(() -> Content.events(admin, "stock").size() == 3);
    commit(admin, "billing", 2);
    admin.call(
        AccessServiceGrpc.getAlterUserMethod(),
        """
        name: 'role:staff' create_if_missing: true
        add_rules {operation: OPERATION_ALL resource: RESOURCE_TOPIC name: '*'}
        add_rules {operation: OPERATION_ALL resource: RESOURCE_GROUP name: '*'}
        add_rules {operation: OPERATION_ALL resource: RESOURCE_PRODUCER name: '*'}\
        """);
    user(admin, "mallory", "");
    admin.call(AccessServiceGrpc.getAlterUserMethod(), "name: 'mallory' locked: true");
    String deny =
        "rules {operation: OPERATION_ALL resource: RESOURCE_TOPIC name: 'st*' deny: true}";
    String token = user(admin, "alice", deny);
    admin.call(AccessServiceGrpc.getAlterUserMethod(), "name: 'alice' quota {streams: 50}");
    return token;
  }

  private static String user(Calls admin, String name, String rules) {
    String request = "name: '%s' roles: 'staff' %s".formatted(name, rules);
    return admin.call(AccessServiceGrpc.getCreateUserMethod(), request).getToken();
  }

  private static void orders(Calls admin, String value) {
    for (int partition = 0; partition < 2; partition++) {
      publish(
          admin,
          "orders",
          """
          partition: %d
          events {key: 'k' value: '%s' timestamp_unix_ms: %d}
          events {value: '\\000\\377' headers {key: 'h' value: '1'} headers {key: 'h'}
                  timestamp_unix_ms: %d}
          events {key: '' value: ''} events {key: 'no value'} events {value: '%s'}\
          """
              .formatted(partition, value, TIME_MS - 1, TIME_MS + 1, value.repeat(500)));
    }
  }

  private static void commit(Calls admin, String group, int offset) {
    admin.call(
        GroupConsumerServiceGrpc.getCommitOffsetsMethod(),
        "group: '%s' offsets {topic: 'orders' partition: 1 offset: %d}".formatted(group, offset));
  }

  /** Publishes with sequence numbers. Returns the last request. */
  static String numbered(Calls user) {
    var opened =
        eventually()
            .until(
                () -> user.call(ProducerServiceGrpc.getOpenProducerMethod(), "name: 'till'"),
                OpenProducerResponse::hasProducer);
    String request = opened + " partition: 2 events {value: 'numbered'} first_sequence: ";
    publish(user, "orders", request + 0);
    publish(user, "orders", request + 1);
    return request + 1;
  }

  /** Uses what came with 0.2.0, and leaves a transaction open. */
  static void features(Calls admin) throws Exception {
    create(admin, "large", 1, "message_bytes_max: 16000000 compress: false backup: false");
    create(admin, "tiered", 1, "local_bytes: 0 log_append_time: true");
    create(admin, "bills", 2, "");
    publish(admin, "tiered", "events {key: 'old' value: 'evicted'} events {value: 'also evicted'}");
    work(admin);
    schedule(admin);
    interruptCompaction(admin);
    atomic(admin);
    admin.call(
        BackupServiceGrpc.getStartBackupMethod(),
        "url: '%s' keep_ms: %d interval_ms: 3600000".formatted(Archive.BUCKET_URL, CENTURY_MS));
    eventually().until(() -> evictedBytes(admin) > 0);
    kafka(admin);
    admin.call(BackupServiceGrpc.getBackUpNowMethod(), "");
    admin.call(BackupServiceGrpc.getRestoreTopicMethod(), "topic: 'bills' new_name: 'bills-copy'");
    Content.awaitRestores(admin, RestoreState.RESTORE_STATE_DONE);
  }

  private static long evictedBytes(Calls admin) {
    admin.call(BackupServiceGrpc.getEvictTopicMethod(), "topic: 'tiered'");
    return admin
        .call(AdminServiceGrpc.getDescribeTopicMethod(), "topic: 'tiered' include_sizes: true")
        .getTopic()
        .getPartitions(0)
        .getEvictedBytes();
  }

  /** Leaves jobs that are done, failing, parked, and not yet delivered. */
  private static void work(Calls admin) {
    create(admin, "jobs", 1, "");
    for (String key : List.of("failing", "done", "parked")) {
      publish(admin, "jobs", "events {key: '" + key + "' value: 'job'}");
    }
    String receive = "group: 'workers' topics: 'jobs' worker: 'one' max_jobs: 3 wait_ms: 20000";
    List<Job> jobs = admin.call(WorkServiceGrpc.getReceiveMethod(), receive).getJobsList();
    admin.call(
        WorkServiceGrpc.getSettleMethod(),
        """
        group: 'workers' worker: 'one' nack {receipt: '%s' reason: 'later' backoff_ms: 604800000}
        ack: '%s' nack {receipt: '%s' reason: 'never' no_retry: true}\
        """
            .formatted(jobs.stream().map(Job::getReceipt).toArray()));
    publish(admin, "jobs", "events {key: 'waiting' value: 'job'}");
  }

  private static void schedule(Calls admin) {
    create(admin, "reminders", 1, "");
    Map.of("due", 0L, "waiting", CENTURY_MS, "cancelled", CENTURY_MS)
        .forEach((id, delay) ->
            admin.call(
                ScheduleServiceGrpc.getScheduleEventMethod(),
                "topic: 'reminders' id: '%s' delay_ms: %d event {key: 'k' value: '%s'}"
                    .formatted(id, delay, id)));
    admin.call(
        ScheduleServiceGrpc.getCancelScheduledMethod(),
        "topic: 'reminders' id: 'cancelled' key: 'k'");
    eventually().until(() -> Content.events(admin, "reminders").size() == 1);
  }

  /** Only an unfinished compaction has rows of superseded events. */
  private static void interruptCompaction(Calls admin) {
    create(
        admin,
        "prices",
        1,
        "cleanup: CLEANUP_COMPACT compaction_lag_min_ms: 0 retention_paused: true");
    for (int i = 0; i <= PRICES; i++) {
      publishLarge(admin, "prices", "price", i < PRICES ? 300_000 : 1);
    }
    alter(admin, "prices", "reset_settings: 'retention_paused'");
    eventually()
        .pollInterval(Duration.ofMillis(1))
        .until(() ->
            admin
                    .call(ConsumerServiceGrpc.getFetchMethod(), "topic: 'prices' max_bytes: 1")
                    .getEvents(0)
                    .getOffset()
                > 0);
    alter(admin, "prices", "set {retention_paused: true}");
  }

  /** The failed one leaves a marker in a partition that it has not written to. */
  private static void atomic(Calls admin) {
    String both = "topics {topic: 'bills' partition: 0 events {value: 'atomic'}} topics {topic: ";
    admin.call(
        AtomicServiceGrpc.getPublishAtomicMethod(),
        "id: 'first' " + both + "'orders' partition: 0 events {value: 'atomic'}}");
    String conflict =
        "'stock' partition: 0 events {key: 'x'} expected_end {kind: START_FROM_OFFSET offset: 1}}";
    assertThatThrownBy(() ->
            admin.call(
                AtomicServiceGrpc.getPublishAtomicMethod(), "id: 'second' " + both + conflict))
        .hasMessageContaining("offset");
  }

  /** The settings of a Kafka client that logs in as "bob". */
  static Map<String, Object> kafkaLogin(String server, Map<String, Object> more) {
    Map<String, Object> all = new HashMap<>(more);
    all.put("bootstrap.servers", server);
    all.put("security.protocol", "SASL_PLAINTEXT");
    all.put("sasl.mechanism", "SCRAM-SHA-256");
    all.put(
        "sasl.jaas.config",
        "%s required username=bob password=\"%s\";"
            .formatted(ScramLoginModule.class.getName(), PASSWORD));
    return all;
  }

  static KafkaProducer<String, String> kafkaProducer(String server, String id) {
    Map<String, Object> settings =
        Map.of(
            "transactional.id",
            id,
            "transaction.timeout.ms",
            3_600_000,
            "compression.type",
            "gzip");
    var producer =
        new KafkaProducer<>(
            kafkaLogin(server, settings), new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    return producer;
  }

  private static void kafka(Calls admin) throws Exception {
    String token = user(admin, "bob", "");
    admin.call(AccessServiceGrpc.getAlterUserMethod(), "name: 'bob' password: '" + PASSWORD + "'");
    eventually().untilAsserted(() -> Content.topics(admin.as(token)));
    String server = ReleasedNodes.kafkaServer();
    var member = kafkaLogin(server, Map.of("group.id", "tax", "enable.auto.commit", false));
    var text = new StringDeserializer();
    try (var consumer = new KafkaConsumer<>(member, text, text)) {
      var producer = kafkaProducer(server, "biller");
      long offset = 1;
      for (String outcome : List.of("committed", "aborted", "open")) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("bills", 1, "bill", outcome)).get();
        producer.sendOffsetsToTransaction(
            Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(++offset)),
            consumer.groupMetadata());
        switch (outcome) {
          case "committed" -> producer.commitTransaction();
          case "aborted" -> producer.abortTransaction();
          default -> producer.close(Duration.ZERO); // An orderly close would abort it.
        }
      }
    }
    publish(admin, "bills", "partition: 1 events {value: 'behind the open transaction'}");
  }

  /** Changes that only the Raft logs will have. */
  static void unflushed(Calls admin) {
    create(admin, "late", 1, "");
    publish(admin, "late", "events {value: 'only in the Raft log'}");
    orders(admin, "third");
    commit(admin, "billing", 12);
    commit(admin, "shipping", 3);
    user(admin, "carol", "");
    if (level(admin) >= TRANSACTIONS_LEVEL) {
      publishLarge(admin, "large", "in pieces", 3_000_000);
      publish(admin, "tiered", "events {value: 'local'}");
      admin.call(
          AtomicServiceGrpc.getPublishAtomicMethod(),
          "id: 'third' topics {topic: 'late' events {value: 'atomic'}}");
      assertThat(admin.call(BackupServiceGrpc.getBackUpNowMethod(), "").getPoint().getWhole())
          .isTrue();
    }
  }
}
