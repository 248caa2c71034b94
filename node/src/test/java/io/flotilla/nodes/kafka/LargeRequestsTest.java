package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.TopicSettings;
import io.flotilla.proto.v1.AdminServiceGrpc;
import io.flotilla.proto.v1.DescribeTopicRequest;
import io.flotilla.proto.v1.ProducerServiceGrpc;
import io.flotilla.proto.v1.PublishRequest;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Large requests that together exceed the smallest pool of buffers take turns. */
@Tag("campaign")
class LargeRequestsTest {
  @Test
  void noConnectionIsClosed(@TempDir Path dir) throws Exception {
    var request = PublishRequest.newBuilder().setTopic("files");
    request.addEventsBuilder().setValue(ByteString.copyFrom(new byte[15 << 20]));
    try (var cluster = new KafkaCluster(1, dir, Map.of("FLOTILLA_GRPC_PUBLISH_BYTES_MAX", "8MiB"));
        var client = FlotillaClient.connect(cluster.nodes.servers().get(0))) {
      client
          .admin()
          .createTopic(
              NewTopic.of("files", 1)
                  .withSettings(TopicSettings.NONE.withMessageBytesMax(16 << 20)));
      List<Future<?>> calls = new ArrayList<>();
      List<ManagedChannel> channels =
          Stream.generate(() -> cluster.nodes.newChannel(1)).limit(16).toList();
      for (var channel : channels) {
        var unused =
            AdminServiceGrpc.newBlockingStub(channel)
                .describeTopic(DescribeTopicRequest.newBuilder().setTopic("files").build());
      }
      channels.forEach(
          channel ->
              calls.add(ProducerServiceGrpc.newFutureStub(channel).publish(request.build())));
      List<Status.Code> results = new ArrayList<>();
      for (Future<?> call : calls) {
        try {
          call.get();
          results.add(Status.Code.OK);
        } catch (ExecutionException e) {
          results.add(Status.fromThrowable(e).getCode());
        }
      }
      assertThat(results)
          .contains(Status.Code.OK)
          .isSubsetOf(Status.Code.OK, Status.Code.RESOURCE_EXHAUSTED);
    }
  }
}
