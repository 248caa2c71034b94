package io.flotilla.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.ca.ClusterFile;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Producer;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.AccessServiceGrpc;
import io.flotilla.proto.v1.ConsumerServiceGrpc;
import io.flotilla.proto.v1.DescribeClusterRequest;
import io.flotilla.proto.v1.ProducerServiceGrpc;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.SubscribeRequest;
import io.flotilla.proto.v1.WhoAmIRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node of a secured cluster has a slow clock, or old rules. It accepts nobody whom the others
 * reject.
 */
@Tag("long")
@Tag("alone") // It asserts a duration.
class StaleNodeTest {
  private static final Duration IN_TIME = Duration.ofSeconds(40);
  private static final Duration SLOW = Duration.ofHours(2);
  private static final TestCluster cluster = TestCluster.of(3).onNetwork().withClocks();

  @TempDir static Path folder;
  private static Path file;
  private static ClusterFile keys;
  private static ManagedChannel third;

  @BeforeAll
  static void start() throws Exception {
    file = folder.resolve(ClusterFile.NAME);
    keys = ClusterFile.create(Instant.now());
    keys.write(file);
    cluster.with("security.cluster-file: " + file + "\nsecurity.rules-age-max: 6s\n").start();
    third =
        Grpc.newChannelBuilder(
                cluster.server(3),
                TlsChannelCredentials.newBuilder().trustManager(keys.trust()).build())
            .build();
  }

  @AfterAll
  static void stop() {
    if (third != null) {
      third.shutdownNow();
    }
    cluster.close();
  }

  @AfterEach
  void heal() {
    cluster.heal();
    cluster.awaitReady();
  }

  @Test
  void aNodeWithASlowClockRejectsExpiredTokensAndAcceptsValidOnes() {
    cluster.jumpClock(3, SLOW.negated());
    var replicas = DescribeClusterRequest.newBuilder().setIncludeReplicas(true).build();
    Await.until(
        "the clock has jumped",
        IN_TIME,
        () ->
            cluster.wire(1).cluster().describeCluster(replicas).getNodes(2).getClockAheadMs()
                < -SLOW.toMillis() / 2);

    assertThat(status(() -> whoAmI(keys.adminToken("old", Instant.now().minus(SLOW)))))
        .isEqualTo(Status.Code.UNAUTHENTICATED);
    assertThat(status(() -> whoAmI(keys.adminToken("new", Instant.now()))))
        .isEqualTo(Status.Code.OK);
  }

  @Test
  void aDeletedUserIsNotServedByANodeThatWasCutOff() throws Exception {
    cluster.createTopic("payroll", 1);
    try (FlotillaClient root = client(cluster.server(1), keys.adminToken("root", Instant.now()))) {
      String anna = root.access().createUser("anna", List.of("admin"), List.of());
      String bruno = root.access().createUser("bruno", List.of("admin"), List.of());
      Await.until("anna publishes", IN_TIME, () -> status(() -> publish(anna)) == Status.Code.OK);
      SubscribeRequest.Builder all = SubscribeRequest.newBuilder().setTopic("payroll");
      all.getStartBuilder().setKind(StartFrom.START_FROM_EARLIEST);
      var stream =
          ConsumerServiceGrpc.newBlockingStub(as(anna))
              .withDeadlineAfter(IN_TIME)
              .subscribe(all.build());
      stream.next();

      cluster.isolate(3);

      assertThatThrownBy(() -> stream.forEachRemaining(response -> {}))
          .hasMessageContaining("open a new stream");
      assertThatThrownBy(() -> whoAmI(anna))
          .hasMessageContainingAll("UNAVAILABLE", "security.rules-age-max");
      assertThat(whoAmI(keys.adminToken("root", Instant.now())))
          .as("the cluster file always works")
          .isEqualTo("file:root");
      try (FlotillaClient other = client(cluster.server(3) + "," + cluster.server(2), bruno);
          Producer producer = other.producer()) {
        assertThat(producer.publish("payroll", 0, Event.of("x")))
            .as("clients use other nodes")
            .succeedsWithin(IN_TIME);
        other.access().deleteUser("anna");
      }

      cluster.heal();

      Await.until(
          "node 3 knows that anna is deleted",
          IN_TIME,
          () -> {
            Status.Code code = status(() -> publish(anna));
            assertThat(code).isNotEqualTo(Status.Code.OK);
            return code == Status.Code.UNAUTHENTICATED;
          });
      assertThat(whoAmI(bruno)).isEqualTo("bruno");
    }
  }

  private static FlotillaClient client(String servers, String token) throws IOException {
    return FlotillaClient.builder(servers).trust(file).token(() -> token).build();
  }

  private static Channel as(String token) {
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + token);
    return ClientInterceptors.intercept(third, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static String whoAmI(String token) {
    return AccessServiceGrpc.newBlockingStub(as(token))
        .whoAmI(WhoAmIRequest.getDefaultInstance())
        .getName();
  }

  private static void publish(String token) {
    PublishRequest.Builder request = PublishRequest.newBuilder().setTopic("payroll");
    request.addEventsBuilder().setValue(ByteString.copyFromUtf8("x"));
    ProducerServiceGrpc.newBlockingStub(as(token)).publish(request.build());
  }

  private static Status.Code status(Runnable call) {
    try {
      call.run();
      return Status.Code.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode();
    }
  }
}
