package io.flotilla.nodes.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupConsumer;
import io.flotilla.client.GroupOptions;
import io.flotilla.client.NewTopic;
import io.flotilla.client.StartPosition;
import io.flotilla.node.config.FreePorts;
import io.flotilla.node.config.GrpcConfig;
import io.flotilla.node.config.PartitionConfig;
import io.flotilla.nodes.fixture.ClusterFixture;
import io.flotilla.nodes.fixture.LocalCluster;
import io.flotilla.nodes.fixture.Responses;
import io.flotilla.nodes.recovery.OtherHistoryTest;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.ConsumeRequest;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.GroupConsumerServiceGrpc;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A member with an instance id ends only if another running member has that id.
 *
 * <p>Reported case: a node delays a static member's join until the member has joined elsewhere.
 * https://github.com/apache/kafka/pull/23265
 */
@Tag("long")
class StaticMemberTest {

  private static final Duration IN_TIME = Duration.ofSeconds(30);

  @Test
  void aMemberOutlastsItsOwnJoinThatANodeHasDelayed(@TempDir Path folder) throws Exception {
    try (LocalCluster cluster =
            LocalCluster.of(1, folder, GrpcConfig.defaults(), PartitionConfig.defaults());
        FlotillaClient other = FlotillaClient.connect(cluster.servers().get(0));
        FlotillaClient client =
            FlotillaClient.builder("127.0.0.1:" + FreePorts.take() + "," + cluster.servers().get(0))
                .routeToLeaders(false)
                .build()) {
      other.admin().createTopic(NewTopic.of("jobs", 1));
      var options = GroupOptions.builder().group("workers").topics("jobs").instanceId("pod-0");
      GroupConsumer member = client.join(options.from(StartPosition.earliest()).build());
      await().atMost(IN_TIME).until(() -> !member.memberId().isEmpty());

      // The first server gave no response. Its copy of the join arrives now, and is cancelled.
      Responses<ConsumeRequest, ConsumeResponse> late = new Responses<>();
      ConsumeRequest.Builder request = ConsumeRequest.newBuilder();
      request
          .getJoinBuilder()
          .setGroup("workers")
          .addTopics("jobs")
          .setInstanceId("pod-0")
          .setSessionTimeoutMs(2_000)
          .setStart(ClusterFixture.from(StartFrom.START_FROM_EARLIEST));
      GroupConsumerServiceGrpc.newStub(cluster.channel(1)).consume(late).onNext(request.build());
      late.await(1);
      late.cancel();
      await()
          .atMost(IN_TIME)
          .until(
              () ->
                  other.admin().describeGroup("workers").members().stream()
                      .allMatch(one -> one.node() == null));

      other.producer().publish("jobs", Event.of("job")).join();
      assertThat(OtherHistoryTest.poll(member, 1)).containsExactly("job");
    }
  }
}
