package io.flotilla.node.grpc.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.v1.ProducerServiceGrpc;
import io.flotilla.proto.v1.PublishRequest;
import io.flotilla.proto.v1.PublishResponse;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FaultBarrierTest {

  private final List<String> passed = new ArrayList<>();

  @Test
  void nothingPassesAfterARequestThatWasNotParsed() {
    List<ServerCall<PublishRequest, PublishResponse>> guarded = new ArrayList<>();
    ServerCall.Listener<PublishRequest> requests =
        new FaultBarrier()
            .interceptCall(
                new RecordedCall(),
                new Metadata(),
                (call, headers) -> {
                  guarded.add(call);
                  return new ServerCall.Listener<>() {
                    @Override
                    public void onMessage(PublishRequest request) {
                      passed.add(request.getTopic());
                    }
                  };
                });

    requests.onMessage(PublishRequest.newBuilder().setTopic("first").build());
    requests.onMessage(null);
    requests.onMessage(PublishRequest.newBuilder().setTopic("third").build());
    guarded.get(0).sendMessage(PublishResponse.getDefaultInstance());

    assertThat(passed).containsExactly("first", "INVALID_ARGUMENT");
  }

  private final class RecordedCall extends ServerCall<PublishRequest, PublishResponse> {
    @Override
    public void request(int count) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(PublishResponse response) {
      passed.add("response");
    }

    @Override
    public void close(Status status, Metadata trailers) {
      passed.add(status.getCode().name());
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<PublishRequest, PublishResponse> getMethodDescriptor() {
      return ProducerServiceGrpc.getPublishMethod();
    }
  }
}
