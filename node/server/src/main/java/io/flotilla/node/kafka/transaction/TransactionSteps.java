package io.flotilla.node.kafka.transaction;

import io.flotilla.kafka.wire.message.AddOffsetsToTxnRequestData;
import io.flotilla.kafka.wire.message.AddOffsetsToTxnResponseData;
import io.flotilla.kafka.wire.message.AddPartitionsToTxnRequestData;
import io.flotilla.kafka.wire.message.AddPartitionsToTxnResponseData;
import io.flotilla.kafka.wire.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult;
import io.flotilla.kafka.wire.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult;
import io.flotilla.kafka.wire.message.EndTxnRequestData;
import io.flotilla.kafka.wire.message.EndTxnResponseData;
import io.flotilla.kafka.wire.protocol.ApiKeys;
import io.flotilla.kafka.wire.protocol.Errors;
import io.flotilla.node.broker.access.Admission;
import io.flotilla.node.broker.transaction.KafkaTransactionApi;
import io.flotilla.node.broker.transaction.KafkaTransactionApi.Origin;
import io.flotilla.node.broker.transaction.KafkaTransactionApi.Part;
import io.flotilla.node.kafka.call.Api;
import io.flotilla.node.kafka.call.Call;
import io.flotilla.node.kafka.call.KafkaErrors;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.state.v1.ProducerEpoch;
import io.flotilla.proto.state.v1.TransactionCommand;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.OpenProducerRequest;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The APIs AddPartitionsToTxn, AddOffsetsToTxn and EndTxn. Thread-safe. */
public record TransactionSteps(KafkaTransactionApi transactions) {
  private static final int FENCED_SINCE = 2;
  private static final int FOR_BROKERS_SINCE = 4;
  private static final int RAISES_EPOCH_SINCE = 5;

  /** The heap of a partition's lookup and result. In the request it has only 4 bytes. */
  static final long PARTITION_BYTES = 512;

  public List<Api<?>> apis() {
    return List.of(
        Api.of(
                ApiKeys.ADD_PARTITIONS_TO_TXN,
                0,
                5,
                AddPartitionsToTxnRequestData.class,
                this::addPartitions)
            .withErrorsByRequest(TransactionSteps::error),
        Api.of(ApiKeys.ADD_OFFSETS_TO_TXN, 0, 4, AddOffsetsToTxnRequestData.class, this::addOffsets)
            .withErrorsByRequest(TransactionSteps::error),
        Api.of(ApiKeys.END_TXN, 0, 5, EndTxnRequestData.class, this::end)
            .withErrorsByRequest(TransactionSteps::error));
  }

  private static Errors error(FlotillaException why, Object unusedRequest, short version) {
    return KafkaErrors.ofTransaction(why, version >= FENCED_SINCE);
  }

  /** The quota of requests may delay the call. That of bytes does not. */
  static CompletableFuture<Admission> admit(Call call) {
    return call.admit(OpenProducerRequest.getDescriptor());
  }

  /** What all requests of a producer have in common. */
  public static TransactionCommand.Builder command(String name, long producerId, int epoch) {
    return TransactionCommand.newBuilder()
        .setName(name)
        .setProducer(ProducerEpoch.newBuilder().setId(producerId).setEpoch(epoch));
  }

  static Origin origin(Call call) {
    return new Origin(call.connection().number(), call.connection().listener().isSingle());
  }

  private CompletableFuture<AddPartitionsToTxnResponseData> addPartitions(
      AddPartitionsToTxnRequestData request, Call call) {
    if (call.version() >= FOR_BROKERS_SINCE) { // A secured Kafka answers its clients in this way.
      short error = Errors.CLUSTER_AUTHORIZATION_FAILED.code();
      return admit(call).thenApply(any -> new AddPartitionsToTxnResponseData().setErrorCode(error));
    }
    var command =
        command(
            request.v3AndBelowTransactionalId(),
            request.v3AndBelowProducerId(),
            request.v3AndBelowProducerEpoch());
    List<Part> parts = new ArrayList<>();
    for (var topic : request.v3AndBelowTopics()) {
      call.reserveInSteps(PARTITION_BYTES * topic.partitions().size());
      topic.partitions().forEach(one -> parts.add(new Part(topic.name(), one)));
    }
    return admit(call)
        .thenCompose(
            admission -> transactions.addPartitions(admission, command, parts, origin(call)))
        .thenApplyAsync(failures -> added(request, failures.iterator(), call.version()), call);
  }

  private static AddPartitionsToTxnResponseData added(
      AddPartitionsToTxnRequestData request,
      Iterator<Optional<FlotillaException>> failures,
      short version) {
    var response = new AddPartitionsToTxnResponseData();
    for (var topic : request.v3AndBelowTopics()) {
      var answer = new AddPartitionsToTxnTopicResult().setName(topic.name());
      for (int partition : topic.partitions()) {
        Errors error = failures.next().map(why -> error(why, request, version)).orElse(Errors.NONE);
        answer
            .resultsByPartition()
            .add(
                new AddPartitionsToTxnPartitionResult()
                    .setPartitionIndex(partition)
                    .setPartitionErrorCode(error.code()));
      }
      response.resultsByTopicV3AndBelow().add(answer);
    }
    return response;
  }

  private CompletableFuture<AddOffsetsToTxnResponseData> addOffsets(
      AddOffsetsToTxnRequestData request, Call call) {
    var command = command(request.transactionalId(), request.producerId(), request.producerEpoch());
    return admit(call)
        .thenCompose(
            admission ->
                transactions.addOffsets(admission, command, request.groupId(), origin(call)))
        .thenApply(added -> new AddOffsetsToTxnResponseData());
  }

  private CompletableFuture<EndTxnResponseData> end(EndTxnRequestData request, Call call) {
    var command = command(request.transactionalId(), request.producerId(), request.producerEpoch());
    boolean raises = call.version() >= RAISES_EPOCH_SINCE;
    return admit(call)
        .thenCompose(
            admission ->
                transactions.endTransaction(
                    admission, command, request.committed(), raises, origin(call)))
        .thenApply(answer -> answer.orElseThrow(() -> closeUnanswered(call)))
        .thenApply(
            next ->
                new EndTxnResponseData()
                    .setProducerId(next.getId())
                    .setProducerEpoch((short) next.getEpoch()));
  }

  /** If the client still waits, it repeats the request on a new connection. */
  private static FlotillaException closeUnanswered(Call call) {
    var why =
        new FlotillaException(
            ErrorReason.ERROR_REASON_TRANSACTION_PENDING,
            "an EndTxn came on an older connection than its transaction");
    call.connection().endAfterResponses(why);
    return why;
  }
}
