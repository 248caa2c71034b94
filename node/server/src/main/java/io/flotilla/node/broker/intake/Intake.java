package io.flotilla.node.broker.intake;

import com.google.common.base.Suppliers;
import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.BatchLimits;
import io.flotilla.batch.KafkaBatch;
import io.flotilla.batch.OpenedBatch;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.config.HeapShare;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Time;
import io.flotilla.node.partition.CheckedAppend;
import io.flotilla.node.partition.LeaderCompression;
import io.flotilla.node.trace.TraceContext;
import io.flotilla.proto.state.v1.AppendBatch;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.EventBatch;
import io.flotilla.proto.v1.PublishBatch;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The one door for events: decodes a batch at most once, runs the rules, and compresses it. A
 * partition appends only what comes out of here. Restores import their batches instead, because
 * those were accepted once. Runs on the caller's call thread. Thread-safe.
 */
@SuppressWarnings("UnnecessaryMethodReference") // On Android's Guava, its Supplier is not Java's.
public final class Intake {
  private final List<EventRule> rules = new CopyOnWriteArrayList<>();
  private final BatchLimits ofNode;

  /** Lets one batch at a time be decompressed while the heap's pool is full. */
  private final Semaphore overdraft = new Semaphore(1);

  public Intake(BatchLimits ofNode) {
    this.ofNode = ofNode;
    add(new TimestampRule());
    add(new KeyRule());
    add(new SizeRule());
  }

  /** Rules run in the order in which they were added. The first refusal wins. */
  public void add(EventRule rule) {
    rules.add(rule);
  }

  /**
   * Only runs the rules, before a request is divided or sent to a leader. One bad event then stops
   * all parts, and the error has its index in the request.
   */
  public void check(TopicInfo topic, List<Event> events) {
    run(new Incoming(topic, Time.SYSTEM.unixMs(), null, () -> events, bytes -> {}));
  }

  /**
   * Admits events that {@link BatchCodec#checkEvent} has accepted. The caller charges the heap.
   *
   * @param timeMs for events without a timestamp
   * @param trace for events without a trace context
   */
  public CheckedAppend admit(
      TopicInfo topic,
      List<Event> events,
      long timeMs,
      @Nullable TraceContext trace,
      LeaderCompression compression) {
    check(topic, events);
    List<Event> complete = Encoding.complete(events, timeMs, trace, topic, ofNode);
    return compressed(topic, Encoding.encode(topic, complete, ofNode), compression);
  }

  /** Admits a batch of any encoding, of which nothing is known yet. Charges the heap. */
  public CheckedAppend admit(
      TopicInfo topic, PublishBatch batch, LeaderCompression compression, RequestContext context) {
    BatchLimits limits = topic.limits(ofNode);
    EventBatch sent = batch.getEncoded();
    long nowMs = Time.SYSTEM.unixMs();
    int bytes = batch.getSerializedSize();
    long copyBytes = bytes > BatchLimits.LARGE_BYTES ? 2L * bytes : 0; // to encode and compress
    if (KafkaBatch.isIn(sent)) {
      KafkaBatch records = new KafkaBatch(sent.getPayload());
      checkSize(topic, sent);
      AppendBatch checked =
          context.growing(
              overdraft,
              reserve -> {
                OpenedBatch opened = records.check(limits, nowMs, reserve);
                return AppendBatch.newBuilder()
                    .setBatch(run(topic, opened, nowMs, reserve))
                    .setFingerprint(opened.fingerprint())
                    .build();
              });
      return charging(
              context,
              topic.compresses() ? copyBytes : 0,
              () -> compressed(topic, checked.getBatch(), compression))
          .with(append -> append.setFingerprint(checked.getFingerprint()));
    }
    boolean rejected = sent.getUncompressedBytes() > limits.uncompressedBytesMax();
    return charging(
        context,
        rejected ? 0 : Math.max(sent.getUncompressedBytes(), copyBytes),
        () -> {
          if (!batch.hasEncoded()) {
            checkFormat(batch.getEvents().getEventsList(), limits);
            return admit(topic, batch.getEvents().getEventsList(), nowMs, null, compression);
          }
          var checked = run(topic, BatchCodec.check(sent, limits), nowMs, none -> {}).toBuilder();
          checked.clearCompressedByLeader().clearLogAppendTime();
          return compressed(topic, Encoding.fitting(topic, checked.build(), ofNode), compression);
        });
  }

  /** The limits that all topics have for a batch's events. */
  public static void checkFormat(List<Event> events, BatchLimits limits) {
    if (events.isEmpty() || events.size() > limits.eventsMax()) {
      throw FlotillaException.invalid(
          "events must be 1 to " + limits.eventsMax() + ", were " + events.size());
    }
    events.forEach(event -> BatchCodec.checkEvent(event, limits));
  }

  /** The size of a Kafka batch, which is checked before it is decompressed or forwarded. */
  public void checkSize(TopicInfo topic, EventBatch records) {
    topic.requireFits(records.getPayload().size(), HeapShare.eventBytesMax());
    new KafkaBatch(records.getPayload()).checkSize(topic.limits(ofNode));
  }

  private EventBatch run(TopicInfo topic, OpenedBatch opened, long nowMs, LongConsumer reserve) {
    Supplier<List<Event>> events = Suppliers.memoize(opened.outline()::get)::get;
    run(new Incoming(topic, nowMs, opened, events, reserve));
    return opened.batch();
  }

  private void run(Incoming batch) {
    rules.forEach(rule -> rule.check(batch));
  }

  private static CheckedAppend compressed(
      TopicInfo topic, EventBatch batch, LeaderCompression compression) {
    return new CheckedAppend(
        AppendBatch.newBuilder()
            .setBatch(topic.compresses() ? compression.compress(batch) : batch)
            .setLogAppendTime(topic.settings().getLogAppendTime())
            .build());
  }

  /** Large batches could fill the pool and wait for each other, so they may overdraw it. */
  private <T> T charging(RequestContext context, long bytes, Supplier<T> work) {
    if (bytes <= BatchLimits.LARGE_BYTES) {
      return context.during(bytes, work);
    }
    return context.growing(
        overdraft,
        reserve -> {
          reserve.accept(bytes);
          return work.get();
        });
  }
}
