package io.flotilla.node.router;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.net.Payer;
import io.flotilla.proto.v1.ConsumerServiceGrpc;
import io.flotilla.proto.v1.FetchStreamRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class UserChannelsTest {

  private record OpenCall(ClientCall<?, ?> call, CompletableFuture<Status> end) {}

  @Test
  void manyCancelledCallsDoNotBreakTheUsersOtherCalls() throws Exception {
    var service =
        ServerServiceDefinition.builder(ConsumerServiceGrpc.SERVICE_NAME)
            .addMethod(
                ConsumerServiceGrpc.getFetchStreamMethod(),
                (call, headers) -> {
                  call.sendHeaders(new Metadata());
                  return new ServerCall.Listener<FetchStreamRequest>() {};
                });
    Server peer =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .maxRstFramesPerWindow(200, 1)
            .directExecutor()
            .addService(service.build())
            .build()
            .start();
    var channels =
        new UserChannels(
            () ->
                NettyChannelBuilder.forAddress(peer.getListenSockets().get(0))
                    .usePlaintext()
                    .directExecutor()
                    .build());
    try {
      OpenCall bystander = open(channels);

      for (int i = 0; i < 2_000; i++) {
        OpenCall fetch = open(channels);
        fetch.call().cancel("the reader is gone", null);
        assertThat(fetch.end().join().getCode()).isEqualTo(Status.Code.CANCELLED);
      }

      assertThat(bystander.end()).isNotDone();
    } finally {
      channels.all().forEach(ManagedChannel::shutdownNow);
      peer.shutdownNow();
    }
  }

  /** Returns when the peer has the call. */
  private static OpenCall open(UserChannels channels) {
    var call =
        channels.newCall(
            Payer.ANYBODY, ConsumerServiceGrpc.getFetchStreamMethod(), CallOptions.DEFAULT);
    var accepted = new CompletableFuture<Metadata>();
    var end = new CompletableFuture<Status>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onHeaders(Metadata headers) {
            accepted.complete(headers);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status);
          }
        },
        new Metadata());
    CompletableFuture.anyOf(accepted, end).join();
    return new OpenCall(call, end);
  }
}
