package io.flotilla.node.broker.kafka.publish;

import io.flotilla.batch.BadBatchException;
import io.flotilla.batch.KafkaBatch;
import io.flotilla.node.broker.kafka.publish.RecordPublishApi.Outcome;
import io.flotilla.node.broker.kafka.publish.RecordPublishApi.Part;
import io.flotilla.node.broker.kafka.publish.RecordPublishApi.Request;
import io.flotilla.node.broker.publish.AppendTrace;
import io.flotilla.node.broker.publish.BatchAppend;
import io.flotilla.node.broker.publish.Permits;
import io.flotilla.node.broker.publish.ProducerSessions;
import io.flotilla.node.broker.publish.PublishChecks;
import io.flotilla.node.broker.publish.PublishProxies;
import io.flotilla.node.broker.publish.Repeats;
import io.flotilla.node.broker.request.FieldChecks;
import io.flotilla.node.broker.request.PartitionLookup;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.router.ProducerIdentity;
import io.flotilla.node.trace.TraceSpan;
import io.flotilla.proto.types.v1.BatchEncoding;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.EventBatch;
import io.flotilla.proto.v1.Ack;
import io.flotilla.proto.v1.ProducerSession;
import io.flotilla.proto.v1.PublishBatch;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Appends one Kafka record batch. Rejecting it under overload would let later batches overtake it,
 * so it waits and tries again. Nodes could wait for each other that way, so a forwarded batch fails
 * after 5 s, and its connection then ends. Its steps run one after the other.
 */
final class RecordAppend {

  private static final long CAPACITY_PAUSE_MS = 50;

  /**
   * The leader's capacity may be held by requests that wait for this node. So this wait must end.
   */
  private static final long FORWARDED_WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

  /** Stands for the id 0. Kafka gives that to its first producer; here it means "no producer". */
  private static final long FOREIGN_ZERO = Long.MAX_VALUE;

  /**
   * Completes when the next batch cannot overtake this one. Forwarded batches have no order, so for
   * them that is when the leader has answered. False if the batch has given up waiting for
   * capacity.
   */
  final CompletableFuture<Boolean> sent = new CompletableFuture<>();

  /** Never fails. Completes on any thread. */
  final CompletableFuture<Outcome> outcome = new CompletableFuture<>();

  private final BatchAppend.Sender sender;
  private final RequestContext context;
  private final PublishProxies proxies;
  private final Permits permits;
  private final Request request;
  private final Part part;
  private TraceSpan span = TraceSpan.NONE;
  private volatile @Nullable PartitionId target;
  private volatile boolean forwarded;
  private final long beganNanos = System.nanoTime();
  private volatile FirstBatches.Lower lower = FirstBatches.Lower.NO;

  RecordAppend(
      BatchAppend.Sender sender,
      PublishProxies proxies,
      Permits permits,
      Request request,
      Part part) {
    this.sender = sender;
    this.context = sender.context();
    this.proxies = proxies;
    this.permits = permits;
    this.request = request;
    this.part = part;
  }

  void start(PartitionLookup topics) {
    var unused =
        topics
            .find(part.topic(), part.partition())
            .thenCompose(this::append)
            .exceptionally(thrown ->
                new Outcome(-1, logStartOffset(), -1, forClient(StatusMapper.rejection(thrown))))
            .thenAccept(done -> {
              sent.complete(true);
              outcome.complete(done);
            });
  }

  /**
   * Reports a gap only after a retry has not closed it. After a gap, librdkafka either fails, or
   * takes a new epoch for all partitions. Its open batches are then stored twice (its issue 4953).
   */
  private FlotillaException forClient(FlotillaException why) {
    if (why.reason() == ErrorReason.ERROR_REASON_EVENT_TOO_LARGE
        && new KafkaBatch(part.records()).count() > 1
        && request.session().badBatches.isRepeatedOften(part)) {
      var marked = Map.of(RecordPublishApi.UNSPLITTABLE, "true");
      return new FlotillaException(
          why.reason(), String.valueOf(why.getMessage()), marked, null, null);
    }
    return lower == FirstBatches.Lower.MAYBE
            && why.reason() == ErrorReason.ERROR_REASON_SEQUENCE_GAP
        ? FlotillaException.notLeader(
            "an earlier batch may be missing: send the oldest open batch again", null)
        : why;
  }

  private CompletableFuture<Outcome> append(TopicInfo topic) {
    KafkaBatch records = new KafkaBatch(part.records());
    if (records.isZstd() && !request.zstd()) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_UNKNOWN_COMPRESSION,
          "zstd needs a newer version of the request");
    }
    PartitionId id = topic.partition(part.partition());
    PublishBatch batch = batch(topic, id, records);
    target = id;
    span = sender.node().traces().publish(null, topic.name(), records.count());
    CompletableFuture<Ack> appended = attempt(topic, batch);
    AppendTrace.endWith(span, appended);
    return appended.thenApply(ack -> {
      request.session().firstBatches.acknowledged(id, records);
      long repeatedTimeMs = ack.getDuplicate() ? records.maxTimestampMs() : -1;
      long timeMs =
          topic.settings().getLogAppendTime() ? ack.getAppendTimeUnixMs() : repeatedTimeMs;
      return new Outcome(ack.getFirstOffset(), logStartOffset(), timeMs, null);
    });
  }

  private long logStartOffset() {
    PartitionId id = target;
    Partition local = id == null ? null : sender.node().router().local(id);
    return local == null ? -1 : local.logStartOffset();
  }

  private PublishBatch batch(TopicInfo topic, PartitionId id, KafkaBatch records) {
    PublishBatch.Builder batch =
        PublishBatch.newBuilder()
            .setTopic(topic.name())
            .setTopicId(topic.topicId())
            .setPartition(id.partition())
            .setTransactionalId(request.transactionalId())
            .setJoinsTransaction(request.joins())
            .setEncoded(
                EventBatch.newBuilder()
                    .setEncoding(BatchEncoding.BATCH_ENCODING_KAFKA)
                    .setEventCount(records.count())
                    .setPayload(part.records()));
    if (records.producerId() >= 0) {
      ProducerSession producer =
          ProducerSessions.session(
              new ProducerIdentity(
                  records.producerId() == 0 ? FOREIGN_ZERO : records.producerId(),
                  records.producerEpoch(),
                  context.caller().owner()));
      PublishChecks.session(producer);
      FieldChecks.notNegative("the batch's sequence", records.firstSequence());
      lower = request.session().firstBatches.attempt(id, records);
      // With KIP-890, each transaction has a new epoch, and so begins with sequence 0.
      boolean follows = request.joins() && records.firstSequence() != 0;
      batch
          .setProducer(producer)
          .setFirstSequence(records.firstSequence())
          .setFingerprint(records.declaredCrc() | 1)
          .setKnownProducerOnly(follows || lower != FirstBatches.Lower.NO);
    }
    return batch.build();
  }

  private CompletableFuture<Ack> attempt(TopicInfo topic, PublishBatch batch) {
    ProducerIdentity producer =
        batch.hasProducer()
            ? ProducerSessions.presented(batch.getProducer(), context.caller())
            : null;
    forwarded = false;
    long attemptNanos = System.nanoTime();
    BatchAppend append =
        new BatchAppend(sender, batch, producer, span, leader -> forward(leader, topic, batch))
            .sharing(permits)
            .start(CompletableFuture.completedFuture(topic));
    CompletableFuture<Long> handedOnNanos =
        append.sent.thenApply(done -> {
          if (!forwarded && !append.result.isDone()) { // It is proposed, or refused.
            sent.complete(true);
          }
          return System.nanoTime();
        });
    return append.result.exceptionallyCompose(thrown -> {
      FlotillaException why = StatusMapper.rejection(thrown);
      long endNanos = forwarded ? System.nanoTime() : handedOnNanos.getNow(System.nanoTime());
      request.session().badBatches.failed(why.reason(), endNanos - attemptNanos);
      if (why.reason() != ErrorReason.ERROR_REASON_THROTTLED || sent.isDone()) {
        return CompletableFuture.failedFuture(why);
      }
      if (forwarded && System.nanoTime() - beganNanos > FORWARDED_WAIT_NANOS_MAX) {
        sent.complete(false);
        return CompletableFuture.failedFuture(why);
      }
      return new CompletableFuture<TopicInfo>()
          .completeOnTimeout(topic, CAPACITY_PAUSE_MS, TimeUnit.MILLISECONDS)
          .thenComposeAsync(same -> attempt(same, batch), context.account());
    });
  }

  private CompletableFuture<Ack> forward(int leader, TopicInfo topic, PublishBatch batch) {
    // A batch that is far too large would break the stream, and its client would send it again.
    try {
      sender.node().intake().checkSize(topic, batch.getEncoded());
    } catch (FlotillaException | BadBatchException refusal) {
      if (!batch.hasProducer() || !batch.getTransactionalId().isEmpty()) {
        throw refusal;
      }
      PublishBatch.Builder question = batch.toBuilder();
      question.getEncodedBuilder().clearPayload();
      return Repeats.storedOr(refusal, proxies.send(leader, context, question.build()));
    }
    forwarded = true;
    return proxies.send(leader, context, batch);
  }
}
