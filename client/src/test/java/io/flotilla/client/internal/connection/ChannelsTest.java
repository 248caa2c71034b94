package io.flotilla.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.toy.ToyCluster;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.ClusterServiceGrpc;
import io.flotilla.proto.v1.ListTopicsRequest;
import io.flotilla.proto.v1.WatchTopologyRequest;
import io.flotilla.proto.v1.WatchTopologyResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what happens to calls when their client is closed. */
@Timeout(60)
class ChannelsTest {
  private static final Duration SOON = Duration.ofSeconds(20);

  private final ToyCluster cluster = new ToyCluster(1);
  private final Channels channels =
      new Channels("test", new Credentials(null, null, null, null), new ClusterPin(List::of));
  private final Channel node =
      channels.to(ServerRoute.proxied(Address.parseAll(cluster.servers()).get(0)));

  @AfterEach
  void close() {
    channels.close();
    cluster.close();
  }

  @ParameterizedTest(name = "its node has left the cluster: {0}")
  @ValueSource(booleans = {false, true})
  void aCallbackThatOutlivesItsClientCanUseItsCallAndSeesItEnd(boolean nodeHasLeft) {
    CompletableFuture<Void> running = new CompletableFuture<>();
    CompletableFuture<Void> closed = new CompletableFuture<>();
    CompletableFuture<Status> ended = new CompletableFuture<>();
    ClientCall<WatchTopologyRequest, WatchTopologyResponse> call =
        node.newCall(ClusterServiceGrpc.getWatchTopologyMethod(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(WatchTopologyResponse message) {
            running.complete(null);
            closed.join();
            call.request(1);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            ended.complete(status);
          }
        },
        new Metadata());
    call.sendMessage(WatchTopologyRequest.getDefaultInstance());
    call.halfClose();
    call.request(1);
    assertThat(running).succeedsWithin(SOON);
    if (nodeHasLeft) {
      channels.retain(List.of());
    }

    channels.close();
    closed.complete(null);

    assertThat(ended).succeedsWithin(SOON);
    assertThat(ended.join().toString()).contains("UNAVAILABLE", "shutdownNow");
  }

  @Test
  void aCallThatStartsAfterTheCloseFailsAtOnceAndOpensNoConnection() {
    channels.close();
    var call =
        AdminServiceGrpc.newFutureStub(node).listTopics(ListTopicsRequest.getDefaultInstance());
    assertThatThrownBy(call::get).hasMessageContaining("UNAVAILABLE: Channel shutdown");
  }
}
