package io.flotilla.node.broker.work;

import io.flotilla.node.broker.request.PeerCalls;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.Retrying;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.queue.Receipt;
import io.flotilla.node.router.Router;
import io.flotilla.proto.internal.v1.Answer;
import io.flotilla.proto.internal.v1.AnswerJobsRequest;
import io.flotilla.proto.internal.v1.AnswerJobsResponse;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Failure;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import io.flotilla.proto.v1.SettleRequest;
import io.flotilla.proto.v1.SettleResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Passes the answers of a Settle call to their partitions, all at once, so that one that is offline
 * does not hold up the others. Non-blocking; used once.
 */
final class SettleCall {
  private static final Failure EXPIRED =
      StatusMapper.toFailure(
          new FlotillaException(
              ErrorReason.ERROR_REASON_LEASE_EXPIRED,
              "the lease has ended, or the job was answered before"));
  private static final Failure INVALID =
      StatusMapper.toFailure(
          new FlotillaException(
              ErrorReason.ERROR_REASON_RECEIPT_INVALID,
              "this is no receipt of this user and group, or it is from before a reset, restore,"
                  + " recovery, redrive or deletion"));

  /** The estimated heap of an answer, and of its refusal. */
  private static final long ANSWER_BYTES = 300;

  private final Map<String, Failure> refused = new ConcurrentHashMap<>();
  private final Map<Long, AnswerJobsRequest.Builder> byPartition = new HashMap<>();
  private final LeaderRequests leaders;
  private final RequestContext context;

  SettleCall(LeaderRequests leaders, SettleRequest request, RequestContext context) {
    this.leaders = leaders;
    this.context = context;
    List<Answer> answers = WorkChecks.answers(request);
    context.account().add(answers.size() * ANSWER_BYTES);
    for (Answer answer : answers) {
      Receipt receipt = Receipt.parse(answer.getReceipt());
      if (receipt == null) {
        refused.put(answer.getReceipt(), INVALID);
      } else {
        byPartition
            .computeIfAbsent(
                receipt.partitionId(),
                id ->
                    AnswerJobsRequest.newBuilder()
                        .setPartitionId(id)
                        .setGroup(request.getGroup())
                        .setOwner(context.caller().owner()))
            .addAnswers(answer);
      }
    }
  }

  /** Fails after all partitions were tried, if one of them has failed. */
  CompletableFuture<SettleResponse> run() {
    Router router = leaders.node().router();
    // Another node may have delivered a job of a partition that this one does not know yet.
    boolean known = byPartition.keySet().stream().allMatch(id -> topic(id) != null);
    CompletableFuture<Void> current =
        known
            ? CompletableFuture.completedFuture(null)
            : context.compute(new Retrying(context, true).catchUp(router::catchUp), done -> done);
    return current
        .thenCompose(
            done ->
                context.toPartitions(
                    byPartition.size(),
                    () ->
                        PeerCalls.all(
                            byPartition.values().stream().map(one -> send(one.build())).toList())))
        .thenApply(done -> SettleResponse.newBuilder().putAllRefused(refused).build());
  }

  /** Null if the partition does not exist. The id may be any number. */
  private @Nullable TopicInfo topic(long partitionId) {
    TopicInfo topic = leaders.node().router().image().topic((int) (partitionId >> Integer.SIZE));
    return topic != null && Integer.compareUnsigned((int) partitionId, topic.partitionCount()) < 0
        ? topic
        : null;
  }

  private CompletableFuture<Void> send(AnswerJobsRequest request) {
    TopicInfo topic = topic(request.getPartitionId());
    if (topic == null
        || !context.caller().may(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic.name())) {
      note(request, Dispatchers.allInvalid(request)); // A forged receipt must not reveal a name.
      return CompletableFuture.completedFuture(null);
    }
    return leaders
        .answer(request, context)
        .exceptionally(
            fault -> {
              FlotillaException why = StatusMapper.rejection(fault);
              if (why.reason() != ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND) {
                throw why;
              }
              return Dispatchers.allInvalid(request);
            })
        .thenAccept(response -> note(request, response));
  }

  private void note(AnswerJobsRequest request, AnswerJobsResponse response) {
    for (int i = 0; i < response.getResultsCount(); i++) {
      ErrorReason result = response.getResults(i);
      if (result != ErrorReason.ERROR_REASON_UNSPECIFIED) {
        refused.put(
            request.getAnswers(i).getReceipt(), result == EXPIRED.getReason() ? EXPIRED : INVALID);
      }
    }
  }
}
