package io.flotilla.node.broker.publish;

import io.flotilla.batch.BadBatchException;
import io.flotilla.batch.KafkaBatch;
import io.flotilla.node.broker.intake.Intake;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FeatureLevel;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.partition.Appended;
import io.flotilla.node.partition.CheckedAppend;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.router.LeaderCall;
import io.flotilla.node.router.ProducerIdentity;
import io.flotilla.node.trace.TraceSpan;
import io.flotilla.proto.state.v1.AppendBatch;
import io.flotilla.proto.state.v1.TransactionPermit;
import io.flotilla.proto.v1.Ack;
import io.flotilla.proto.v1.PublishBatch;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to append a batch on its partition's leader, for unary calls and streams alike. The
 * leader passes it through the {@link Intake}, and proposes it. Another node forwards it. Before
 * that, the batch may wait for its topic, its permit, or one of the {@link BatchWaits}. Its steps
 * run one after the other on the sender's executor.
 */
public final class BatchAppend {

  /**
   * The call that a batch belongs to.
   *
   * @param waitsForCapacity whether a batch waits while too many bytes are in flight to its
   *     partition; otherwise it fails with THROTTLED
   */
  public record Sender(
      PublishContext node, RequestContext context, Executor executor, boolean waitsForCapacity) {}

  /**
   * Completes when the batch is proposed, forwarded or rejected. The next one cannot overtake it.
   */
  public final CompletableFuture<@Nullable Void> sent = new CompletableFuture<>();

  /** Has no valid batch id. Completes on any thread, so callbacks must not block. */
  public final CompletableFuture<Ack> result = new CompletableFuture<>();

  private final Sender sender;
  private final BatchWaits waits;
  private final PublishBatch batch;
  private final @Nullable ProducerIdentity producer;
  private final TraceSpan span;
  private final IntFunction<CompletableFuture<Ack>> forward;
  private @Nullable CheckedAppend command;
  private Permits.@Nullable OfBatch permit;

  /**
   * @param span the span of the publish
   * @param forward sends the batch to the node with this id
   */
  public BatchAppend(
      Sender sender,
      PublishBatch batch,
      @Nullable ProducerIdentity producer,
      TraceSpan span,
      IntFunction<CompletableFuture<Ack>> forward) {
    this.sender = sender;
    this.waits = new BatchWaits(sender);
    this.batch = batch;
    this.producer = producer;
    this.span = span;
    this.forward = forward;
  }

  static int events(PublishBatch batch) {
    return batch.hasEvents()
        ? batch.getEvents().getEventsCount()
        : batch.getEncoded().getEventCount();
  }

  /** Lets the batch get its permit together with the others of its request. */
  public BatchAppend sharing(Permits ofRequest) {
    permit = isTransactional() ? ofRequest.of(batch) : null;
    return this;
  }

  public BatchAppend start(CompletableFuture<TopicInfo> topic) {
    after(topic, this::attempt);
    return this;
  }

  /** Runs the next step when the future is done: at once, or later on the sender's executor. */
  private <T> void after(CompletableFuture<T> ready, Consumer<T> step) {
    if (ready.isDone()) {
      try {
        step.accept(ready.join());
      } catch (RuntimeException e) {
        end(CompletableFuture.failedFuture(e));
      }
    } else {
      later(ready, step);
    }
  }

  private <T> void later(CompletableFuture<T> ready, Consumer<T> step) {
    sender.context.account().keepUntil(ready);
    var unused =
        ready.whenComplete((done, thrown) -> sender.executor.execute(() -> after(ready, step)));
  }

  private void attempt(TopicInfo topic) {
    if (sender.context.account().isOver()) {
      throw RequestContext.ended();
    }
    // Checked after each wait, since the producer may have been fenced meanwhile.
    if (postponed(waits.forProducer(batch, producer), topic)) {
      return;
    }
    PartitionId id = topic.partition(batch.getPartition());
    if (!postponed(waits.forLeader(id), topic)) {
      new LeaderCall(sender.node.router(), sender.context.direct())
          .toLeader(id, led -> append(topic, led), node -> end(forward.apply(node)));
    }
  }

  /** If there is a signal, the batch starts over after it. Never at once, which could recurse. */
  private boolean postponed(@Nullable CompletableFuture<?> signal, TopicInfo topic) {
    if (signal != null) {
      later(signal, done -> attempt(topic));
    }
    return signal != null;
  }

  private boolean isTransactional() {
    return !batch.getTransactionalId().isEmpty();
  }

  private void append(TopicInfo topic, Partition partition) {
    if (command == null) {
      try {
        command = admit(topic, partition);
      } catch (FlotillaException | BadBatchException refusal) {
        if (!mayBeStored() || !Repeats.isRefusal(refusal)) {
          throw refusal;
        }
        end(storedOr(refusal, partition));
        return;
      }
    }
    if (isTransactional()) {
      TransactionPermit valid = permit().valid();
      if (valid == null) {
        after(permit().obtain(partition.transactions()), obtained -> attempt(topic));
        return;
      }
      command = command.with(fields -> fields.setTransaction(valid));
    }
    String user = sender.context.user();
    TraceSpan appending =
        sender.node.traces().append(span, topic.name(), batch.getPartition(), events(batch));
    CompletableFuture<Ack> appended =
        partition.append(command, user).thenApply(done -> ack(partition.id(), done));
    AppendTrace.endWith(appending, appended);
    if (postponed(waits.forCapacity(partition, command, appended), topic)) {
      return;
    }
    if (isTransactional()) {
      after(
          appended.handle(
              (ack, thrown) -> Optional.ofNullable(thrown).filter(Permits::isWrongState)),
          rejection ->
              rejection.ifPresentOrElse(
                  why -> permitRejected(topic, partition, why), () -> end(appended)));
      sent.complete(null);
    } else {
      end(appended);
    }
  }

  /** See {@link Repeats}. */
  private CompletableFuture<Ack> storedOr(RuntimeException refusal, Partition partition) {
    AppendBatch.Builder question = AppendBatch.newBuilder();
    number(question);
    return partition
        .repeated(question.build(), events(batch), sender.context.account())
        .thenApply(stored -> ack(partition.id(), stored.orElseThrow(() -> refusal)));
  }

  /** A refusal aborts a transaction. Without fingerprints, other events could pass for these. */
  private boolean mayBeStored() {
    return producer != null && batch.hasFirstSequence() && !isTransactional() && hasFingerprints();
  }

  private boolean hasFingerprints() {
    return sender.node.router().image().featureLevel() >= FeatureLevel.SAFE_DEFAULTS;
  }

  private Permits.OfBatch permit() {
    if (permit == null) {
      permit = new Permits(sender, List.of()).of(batch);
    }
    return permit;
  }

  /** A later batch that overtakes this one meanwhile is rejected for its sequence. */
  private void permitRejected(TopicInfo topic, Partition partition, Throwable why) {
    after(permit().replace(partition.transactions(), why), replaced -> attempt(topic));
  }

  private static Ack ack(PartitionId id, Appended appended) {
    return Ack.newBuilder()
        .setTopicId(id.topicId())
        .setPartition(id.partition())
        .setFirstOffset(appended.firstOffset())
        .setAppendTimeUnixMs(appended.appendTimeMs())
        .setDuplicate(appended.duplicate())
        .build();
  }

  private CheckedAppend admit(TopicInfo topic, Partition partition) {
    if (batch.getFingerprint() != 0 && batch.getEncoded().getPayload().isEmpty()) {
      throw FlotillaException.invalid("a batch with a fingerprint and no payload only asks");
    }
    if (KafkaBatch.isIn(batch.getEncoded())) {
      PublishChecks.transaction(batch);
    }
    Intake intake = sender.node.intake();
    return intake.admit(topic, batch, partition.compression(), sender.context).with(this::number);
  }

  private void number(AppendBatch.Builder append) {
    int ofRecords = append.getFingerprint();
    append.setFirstSequence(-1).clearFingerprint();
    if (producer != null && batch.hasFirstSequence()) {
      append
          .setProducerId(waits.adopted ? producer.adoptedId() : producer.id())
          .setKnownProducerOnly(batch.getKnownProducerOnly())
          .setProducerEpoch(producer.epoch())
          .setOwner(producer.owner())
          .setFirstSequence(batch.getFirstSequence())
          .setSequenceGaps(batch.getSequenceGaps());
      if (hasFingerprints()) {
        int ofSent = Repeats.fingerprint(batch);
        append.setFingerprint(ofRecords == 0 ? ofSent : ofRecords);
        append.setKafkaFingerprint(ofRecords == 0 ? 0 : ofSent);
      }
    }
  }

  private void end(CompletableFuture<Ack> outcome) {
    sender
        .context
        .account()
        .keepUntil(outcome); // The callbacks keep the request, even if it is cancelled.
    var unused =
        outcome.whenComplete((ack, thrown) -> {
          if (thrown == null) {
            result.complete(ack);
          } else {
            result.completeExceptionally(thrown);
          }
        });
    sent.complete(null);
  }
}
