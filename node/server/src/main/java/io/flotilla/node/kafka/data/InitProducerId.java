package io.flotilla.node.kafka.data;

import io.flotilla.kafka.wire.message.InitProducerIdRequestData;
import io.flotilla.kafka.wire.message.InitProducerIdResponseData;
import io.flotilla.kafka.wire.protocol.ApiKeys;
import io.flotilla.kafka.wire.protocol.Errors;
import io.flotilla.node.broker.publish.PublishApi;
import io.flotilla.node.kafka.call.Api;
import io.flotilla.node.kafka.call.Call;
import io.flotilla.node.kafka.call.KafkaErrors;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.v1.OpenProducerRequest;
import io.flotilla.retry.ErrorClass;
import java.util.concurrent.CompletableFuture;

/**
 * The InitProducerId API. It gives out a new id with epoch 0, which the client may raise itself.
 * Thread-safe.
 */
public record InitProducerId(PublishApi publisher) {

  public Api<InitProducerIdRequestData> api() {
    return Api.of(ApiKeys.INIT_PRODUCER_ID, 0, 5, InitProducerIdRequestData.class, this::serve)
        .withErrors(InitProducerId::error);
  }

  private CompletableFuture<InitProducerIdResponseData> serve(
      InitProducerIdRequestData request, Call call) {
    if ("".equals(request.transactionalId())
        || (request.producerId() == -1) != (request.producerEpoch() == -1)) {
      return refused(Errors.INVALID_REQUEST);
    }
    if (request.transactionalId() != null) {
      // There are no transactions. librdkafka retries most other errors until its timeout.
      return refused(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    }
    OpenProducerRequest open = OpenProducerRequest.newBuilder().setExplicitPartitions(true).build();
    return call.ask(publisher::openProducer, open)
        .thenApply(
            opened ->
                new InitProducerIdResponseData()
                    .setProducerId(opened.getProducer().getProducerId()));
  }

  private static CompletableFuture<InitProducerIdResponseData> refused(Errors error) {
    return CompletableFuture.completedFuture(
        new InitProducerIdResponseData()
            .setErrorCode(error.code())
            .setProducerId(-1)
            .setProducerEpoch((short) -1));
  }

  private static Errors error(FlotillaException why) {
    return ErrorClass.isTransient(why.reason())
        ? Errors.COORDINATOR_LOAD_IN_PROGRESS
        : KafkaErrors.of(why);
  }
}
