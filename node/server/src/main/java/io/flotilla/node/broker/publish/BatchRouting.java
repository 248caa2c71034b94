package io.flotilla.node.broker.publish;

import io.flotilla.node.broker.request.EventTraces;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.router.ProducerIdentity;
import io.flotilla.node.trace.TraceContext;
import io.flotilla.node.trace.TraceSpan;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import io.flotilla.proto.v1.Ack;
import io.flotilla.proto.v1.PublishBatch;
import io.flotilla.proto.v1.PublishStreamResponse;
import io.flotilla.proto.v1.Reject;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Starts a {@link BatchAppend} for each batch of a publish stream, and gives every batch exactly
 * one response. While a batch waits, all later ones wait too, unless the stream's batches are
 * independent. Confined to the stream's serial executor.
 */
final class BatchRouting {
  private final PublishContext node;
  private final RequestContext context;
  private final BatchAppend.Sender sender;
  private final OrderedResponses responses;
  private final Runnable progress;
  private final @Nullable ProducerIdentity producer;
  private final PublishProxies proxies;
  private CompletableFuture<?> lastSent = CompletableFuture.completedFuture(null);
  private boolean ended;

  /**
   * @param producer the stream's producer; null if its batches are independent
   * @param progress run after a batch got its response, or when held batches can continue
   */
  BatchRouting(
      PublishContext node,
      RequestContext context,
      @Nullable ProducerIdentity producer,
      Executor serial,
      OrderedResponses responses,
      Runnable progress) {
    this.node = node;
    this.context = context;
    this.producer = producer;
    this.sender =
        new BatchAppend.Sender(
            node, context, task -> serial.execute(() -> unlessEnded(task)), producer != null);
    this.responses = responses;
    this.progress = progress;
    this.proxies = new PublishProxies(node.router().channels(), producer);
  }

  private void unlessEnded(Runnable task) {
    if (!ended) {
      task.run();
      progress.run();
    }
  }

  /** Whether a batch waits. Pass no more batches until progress has run and this is false. */
  boolean holding() {
    return producer != null && !lastSent.isDone();
  }

  void route(OrderedResponses.Pending pending) {
    PublishBatch batch = pending.batch;
    CompletableFuture<TopicInfo> topic;
    try {
      PublishChecks.check(batch, producer == null, context.account().isFromNode());
      context
          .caller()
          .require(Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, batch.getTopic());
      topic =
          node.onDemand()
              .require(batch.getTopic(), batch.getTopicId(), context)
              .thenCompose(
                  there ->
                      node.router()
                          .topics()
                          .find(
                              batch.getTopic(),
                              batch.getTopicId(),
                              batch.getPartition(),
                              context.account()));
    } catch (RuntimeException e) {
      reject(pending, e);
      return;
    }
    TraceSpan span = span(batch);
    BatchAppend append =
        new BatchAppend(
                sender,
                batch,
                batch.hasProducer()
                    ? ProducerSessions.presented(batch.getProducer(), context.caller())
                    : producer,
                span,
                leader -> proxies.send(leader, context, batch))
            .start(topic);
    lastSent = append.sent;
    AppendTrace.endWith(span, append.result);
    var unused =
        append.result.whenComplete(
            (ack, thrown) ->
                sender
                    .executor()
                    .execute(
                        () -> {
                          if (thrown == null) {
                            acknowledge(pending, ack);
                          } else {
                            reject(pending, thrown);
                          }
                        }));
  }

  /** Joins the trace of the events, or of the sender if the batch is encoded. */
  private TraceSpan span(PublishBatch batch) {
    if (!node.traces().on()) {
      return TraceSpan.NONE;
    }
    TraceContext parent =
        batch.hasEvents()
            ? EventTraces.sampled(batch.getEvents().getEventsList())
            : TraceContext.parse(batch.getTraceparent(), null);
    return node.traces().publish(parent, batch.getTopic(), BatchAppend.events(batch));
  }

  private void acknowledge(OrderedResponses.Pending pending, Ack appended) {
    Ack.Builder ack = appended.toBuilder().setBatchId(pending.batch.getBatchId());
    responses.respond(pending, PublishStreamResponse.newBuilder().setAck(ack).build());
  }

  void reject(OrderedResponses.Pending pending, Throwable why) {
    Reject.Builder reject =
        Reject.newBuilder()
            .setBatchId(pending.batch.getBatchId())
            .setFailure(StatusMapper.toFailure(StatusMapper.rejection(why)));
    responses.respond(pending, PublishStreamResponse.newBuilder().setReject(reject).build());
  }

  /** Called when the stream has ended and needs no more responses. */
  void end() {
    ended = true;
    proxies.close();
  }
}
