package io.flotilla.node.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.proto.v1.OpenProducerRequest;
import io.flotilla.proto.v1.ProducerServiceGrpc;
import io.flotilla.proto.v1.PublishStreamRequest;
import io.flotilla.proto.v1.PublishStreamResponse;
import io.flotilla.proto.v1.Topic;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class ForwardedStreamsTest extends ClusterFixture {

  @Test
  void aThousandForwardedStreamsDoNotBlockOtherCallsBetweenNodes() {
    Topic topic = topic();
    int other = leader(topic, 0) % 3 + 1;
    PublishStreamRequest.Builder open = PublishStreamRequest.newBuilder();
    var session = producer(other).openProducer(OpenProducerRequest.getDefaultInstance());
    open.getOpenBuilder().setResume(session.getProducer());
    PublishStreamRequest.Builder batch = PublishStreamRequest.newBuilder();
    batch.getBatchBuilder().setTopic(topic.getName()).getEventsBuilder().addEvents(event("x"));
    List<Answers<PublishStreamRequest, PublishStreamResponse>> all = new ArrayList<>();
    ManagedChannel channel = cluster.newChannel(other);
    try {
      for (int i = 0; i < 1_000; i++) {
        all.add(new Answers<>());
        var stream = ProducerServiceGrpc.newStub(channel).publishStream(all.get(i));
        stream.onNext(open.build());
        stream.onNext(batch.build());
      }
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> all.stream().allMatch(each -> hasResult(each.seen())));

      assertThat(publish(other, topic, 0, "forwarded")).isNotNull();
    } finally {
      channel.shutdownNow();
    }
  }

  private static boolean hasResult(List<PublishStreamResponse> responses) {
    return responses.stream().anyMatch(each -> each.hasAck() || each.hasReject());
  }
}
