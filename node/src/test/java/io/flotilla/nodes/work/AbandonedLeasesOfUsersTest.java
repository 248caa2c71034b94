package io.flotilla.nodes.work;

import static io.flotilla.nodes.work.StubWorker.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.AccessRule;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.nodes.fixture.SecuredNodes;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import io.flotilla.proto.v1.JobFilter;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.SettleRequest;
import io.flotilla.proto.v1.WorkServiceGrpc;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One user's abandoned leases leave room for the dispatchers that end those of other users. */
@Tag("campaign")
class AbandonedLeasesOfUsersTest {
  private static final int PARTITIONS = 30;
  private static final int GROUPS = 10;

  /** The node looks for leases without a dispatcher as often as offsets may expire. */
  private static final Map<String, String> EACH_SECOND = Map.of("groups.offset-retention", "1s");

  @Test
  void theLeasesOfAnotherUsersCrashedWorkerEnd(@TempDir Path folder) throws Exception {
    try (SecuredNodes nodes = SecuredNodes.of(1, folder, id -> EACH_SECOND);
        FlotillaClient admin = nodes.admin()) {
      admin.admin().createTopic(NewTopic.of("jobs", PARTITIONS));
      try (Producer producer = admin.producer()) {
        for (int i = 0; i < 20 * PARTITIONS; i++) {
          var unused = producer.publish("jobs", Event.of("key-" + i, "job"));
        }
      }
      List<AccessRule> rules =
          List.of(
              new AccessRule(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, "jobs", false),
              new AccessRule(Operation.OPERATION_READ, Resource.RESOURCE_GROUP, "eve*", false));
      String eve = admin.access().createUser("eve", List.of(), rules);
      for (int i = 0; i < GROUPS; i++) {
        abandon(nodes, eve, asking("eve-" + i).setLeaseMs(3_600_000), 20 * PARTITIONS);
      }
      await().pollDelay(Duration.ofSeconds(3)).until(() -> true); // The node looks meanwhile.

      abandon(nodes, nodes.adminToken(), asking("billing").setLeaseMs(3_000), 1);

      await()
          .atMost(Duration.ofSeconds(15))
          .untilAsserted(
              () ->
                  assertThat(
                          admin
                              .admin()
                              .workGroups()
                              .listJobs("billing", "", JobFilter.JOB_FILTER_FAILING, 9))
                      .hasSize(1));
    }
  }

  private static ReceiveRequest.Builder asking(String group) {
    return ReceiveRequest.newBuilder().setGroup(group).addTopics("jobs");
  }

  private static void abandon(
      SecuredNodes nodes, String token, ReceiveRequest.Builder asking, int events) {
    var stub = SecuredNodes.with(token, WorkServiceGrpc.newBlockingStub(nodes.channel(1)));
    StubWorker worker = new StubWorker(stub.getChannel(), asking.setMaxJobs(events));
    until(() -> worker.values().size() == events);
    worker.settle(SettleRequest.newBuilder().setStopping(true));
  }
}
