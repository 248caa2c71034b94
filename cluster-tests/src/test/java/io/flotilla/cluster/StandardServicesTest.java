package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A node has the standard services that gRPC tools expect: health and reflection. */
class StandardServicesTest {
  @RegisterExtension static final TestCluster cluster = TestCluster.shared();

  @Test
  void everyNodeReportsServing() {
    cluster
        .ids()
        .forEach(
            node ->
                assertThat(
                        cluster
                            .wire(node)
                            .health()
                            .check(HealthCheckRequest.getDefaultInstance())
                            .getStatus())
                    .isEqualTo(ServingStatus.SERVING));
  }

  @Test
  void reflectionListsThePublicServices() {
    Queue<ServerReflectionResponse> responses = new ConcurrentLinkedQueue<>();
    StreamObserver<ServerReflectionRequest> questions =
        ServerReflectionGrpc.newStub(cluster.wire(1).channel())
            .serverReflectionInfo(new Collector(responses));
    questions.onNext(ServerReflectionRequest.newBuilder().setListServices("").build());

    ServerReflectionResponse response =
        Await.value("reflection answers", SOON, () -> Optional.ofNullable(responses.peek()));
    questions.onCompleted();

    List<String> services =
        response.getListServicesResponse().getServiceList().stream()
            .map(ServiceResponse::getName)
            .toList();
    assertThat(services)
        .contains(
            "flotilla.v1.ProducerService",
            "flotilla.v1.ConsumerService",
            "flotilla.v1.AdminService",
            "flotilla.v1.ClusterService",
            "grpc.health.v1.Health");
  }

  /** Collects responses. A failure shows as a missing response. */
  private record Collector(Queue<ServerReflectionResponse> responses)
      implements StreamObserver<ServerReflectionResponse> {
    @Override
    public void onNext(ServerReflectionResponse response) {
      responses.add(response);
    }

    @Override
    public void onError(Throwable failure) {
      System.out.println("reflection: " + failure);
    }

    @Override
    public void onCompleted() {}
  }
}
