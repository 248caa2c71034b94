package io.flotilla.nodes.access;

import io.flotilla.client.Admin;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.StartPosition;
import io.flotilla.client.TopicPartition;
import io.flotilla.client.TopicSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The resources that the rows of the access matrix refer to. They all exist, so a call that is
 * wrongly allowed would change the {@link #state}. Stateless.
 */
record MatrixTargets(FlotillaClient client) {

  /** Methods whose rows change the state when they are allowed, in the order of the table. */
  private static final Set<String> CHANGING =
      Set.of(
          "Publish",
          "PublishStream",
          "CommitOffsets",
          "ResetGroup",
          "DeleteGroup",
          "CreateTopic",
          "CreateTopics",
          "DeleteTopic",
          "DeleteTopics",
          "AlterTopic",
          "TrimPartition",
          "CreateUser",
          "AlterUser",
          "DeleteUser");

  static boolean areChangedBy(MatrixRow row) {
    return CHANGING.contains(row.method().getBareMethodName());
  }

  void create() {
    Admin admin = client.admin();
    TopicSettings own = TopicSettings.NONE.withRetentionTime(Duration.ofDays(1));
    admin.createTopic(NewTopic.of("t", 3).withReplicationFactor(2).withSettings(own));
    admin.createTopics(List.of(NewTopic.of("d", 1), NewTopic.of("e", 1), NewTopic.of("l", 1)));
    try (Producer producer = client.producer()) {
      for (int i = 0; i < 2; i++) {
        producer.publish("t", 0, Event.of("x")).join();
      }
    }
    admin.commitOffsets("g", Map.of(new TopicPartition("t", 0), 1L));
    client.access().createUser("kept", List.of(), List.of());
    client.access().createUser("old", List.of(), List.of());
  }

  String ends() {
    return client.admin().listOffsets("t", StartPosition.latest()).toString();
  }

  /** A snapshot of everything that a call could change. */
  String state() {
    Admin admin = client.admin();
    return admin.listTopics()
        + ends()
        + admin.listOffsets("t", StartPosition.earliest())
        + admin.listGroups("")
        + admin.committedOffsets("g", "t")
        + client.access().listUsers();
  }
}
