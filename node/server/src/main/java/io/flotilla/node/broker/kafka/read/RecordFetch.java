package io.flotilla.node.broker.kafka.read;

import com.google.common.base.Suppliers;
import io.flotilla.batch.BatchLimits;
import io.flotilla.node.broker.group.ResumeCalls;
import io.flotilla.node.broker.kafka.read.RecordReadApi.Fetched;
import io.flotilla.node.broker.kafka.read.RecordReadApi.Request;
import io.flotilla.node.broker.read.ReadChecks;
import io.flotilla.node.broker.read.StartPositions;
import io.flotilla.node.broker.request.PartitionLookup;
import io.flotilla.node.broker.request.PeerCalls;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.broker.stream.CallThreads;
import io.flotilla.node.broker.stream.QuotaMeter;
import io.flotilla.node.broker.stream.SerialExecutor;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.metrics.TrafficMeters.Rack;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Isolation;
import io.flotilla.node.model.LeaderEpochs;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.Time;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.router.Router;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.retry.ErrorClass;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One fetch of a Kafka client. It reads the partitions in the order of the request, and waits until
 * it has enough. What it has read is kept, so nothing is read twice. Runs on its serial executor.
 */
final class RecordFetch {
  private static final Logger LOG = LoggerFactory.getLogger(RecordFetch.class);

  /** A waiting fetch checks this often whether its leaders have moved, or its node stops. */
  private static final long CHECK_MS = 200;

  /** The longest wait behind other large reads. Some clients give up after 10 s. */
  private static final Duration TURN_WAIT_MAX = Duration.ofSeconds(8);

  /** Other nodes get this long for their first answer, even if the client does not want to wait. */
  private static final long RELAY_MS_MAX = 2_000;

  /**
   * The time for a large batch in its turn. Clients give up after 30 s, unless they ask for a
   * longer wait.
   */
  private static final long LARGE_BATCH_MS = 20_000;

  private static final long WAIT_MS_MAX = ReadChecks.FETCH_WAIT_MS_MAX;

  private volatile CompletableFuture<Fetched> result = new CompletableFuture<>();
  private final long beganNanos = System.nanoTime();
  private final Router router;
  private final Resets resets;
  private final Answers answers;
  private final Supplier<Long> reader;
  private final RequestContext context;
  private final QuotaMeter quota;
  private final Request request;
  private final BooleanSupplier leaving;
  private final Executor serial;
  private final Rack rack;
  private final RecordSpace space;
  private final List<RecordPart> parts;
  private final AtomicBoolean woken = new AtomicBoolean();

  /** Whoever is first, this node or the others, may fill the response. So neither always is. */
  private final boolean localFirst = ThreadLocalRandom.current().nextBoolean();

  private @Nullable RecordRelay relay;
  private CallThreads.@Nullable Alarm alarm;
  private boolean waited;
  private List<RecordPart> relayed = List.of();

  /** Whether it relays only overdue parts; see {@link RelayTurns}. */
  private boolean isTurn;

  RecordFetch(
      Router router,
      Resets resets,
      Answers answers,
      BatchLimits limits,
      Time time,
      RequestContext context,
      QuotaMeter quota,
      Request request,
      BooleanSupplier leaving) {
    this.router = router;
    this.resets = resets;
    this.answers = answers;
    this.reader =
        Suppliers.memoize(() -> ResumeCalls.reader(context.caller().owner(), request.clientId()));
    this.context = context;
    this.quota = quota;
    this.request = request;
    this.leaving = leaving;
    NodeInfo self = router.image().node(router.nodeId());
    this.rack = Rack.of(request.rack(), self == null ? "" : self.rack());
    this.serial = new SerialExecutor(context.account(), this::fail, () -> {});
    this.space = new RecordSpace(context.account(), request.bytesMax(), serial, this::wake);
    this.parts =
        request.parts().stream()
            .map(wanted -> new RecordPart(wanted, request, space, context, limits, time))
            .toList();
  }

  CompletableFuture<Fetched> run() {
    CompletableFuture<Fetched> response = result;
    var topics = new PartitionLookup(router, context, Operation.OPERATION_READ);
    var found = parts.stream().map(part -> find(part, topics)).toList();
    var unused = PeerCalls.all(found).whenComplete((done, thrown) -> serial.execute(this::begin));
    return response;
  }

  private CompletableFuture<RecordPart> find(RecordPart part, PartitionLookup topics) {
    return topics
        .find(part.wanted.topic(), part.wanted.partition())
        .thenCompose(topic -> place(part, topic))
        .exceptionally(thrown -> {
          part.failure = part.forConsumer(StatusMapper.rejection(thrown));
          return part;
        });
  }

  private CompletableFuture<RecordPart> place(RecordPart part, TopicInfo topic) {
    PartitionId id = topic.partition(part.wanted.partition());
    requireSameLog(part.wanted, topic);
    if (request.session().resumed.fetches(id)) {
      resets.endSoon(reader.get(), id);
    }
    answers.fetches(reader::get, id, part.wanted.offset());
    part.topic = topic;
    Partition local = router.readable(id);
    if (local == null && !request.forwards()) {
      throw FlotillaException.notLeader("this node has no replica of " + id, null);
    }
    part.local = local;
    // With a newer epoch, the consumer may know of a recovery that this node has missed.
    int epoch = router.image().leaderEpoch(topic);
    part.mayFollow =
        rack == Rack.SAME
            && !router.isDegraded()
            && (epoch == LeaderEpochs.NONE || part.wanted.leaderEpoch() <= epoch);
    long earlierMs = request.session().lastReads.ofEarlierTopicMs(part.wanted, topic.topicId());
    if (earlierMs != 0) {
      return new RecordOffsets(router, context, Isolation.READ_UNCOMMITTED, request.forwards())
          .endAt(topic, id.partition(), earlierMs)
          .thenApply(firstNew -> requireNoSkip(part, firstNew.offset(), earlierMs));
    }
    long offset = part.wanted.offset();
    if (local == null || offset <= local.bounds().end()) {
      return CompletableFuture.completedFuture(part);
    }
    // OFFSET_OUT_OF_RANGE resets the consumer, so only a confirmed leader may say it.
    boolean forwards = request.forwards() || (part.mayFollow && local.follows());
    return new RecordOffsets(router, context, request.isolation(), forwards)
        .ask(topic, id.partition(), StartPositions.at(offset))
        .thenApply(valid -> part);
  }

  /** Resets a consumer that would pass new events. A restored topic begins with old ones. */
  private RecordPart requireNoSkip(RecordPart part, long firstNew, long readMs) {
    if (part.wanted.offset() <= firstNew) {
      return part;
    }
    resets.add(reader.get(), part.id(), readMs); // First: if it fails, the consumer asks again.
    request.session().lastReads.forget(part.wanted);
    request.session().resumed.reset(part.id());
    throw new FlotillaException(
        ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE, "the topic was created again");
  }

  private void requireSameLog(RecordReadApi.Wanted wanted, TopicInfo topic) {
    if (wanted.topicId() != 0 && wanted.topicId() != topic.topicId()) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND, "the topic was deleted");
    }
    if (router.epochFence().fences(wanted.leaderEpoch(), topic, router.image())) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_HISTORY_LOST, "the consumer must check its position");
    }
  }

  private void redirect(RecordPart part) {
    Partition led = part.local;
    long offset = part.wanted.offset();
    if (part.failure == null && led != null && led.leads() && offset >= led.logStartOffset()) {
      part.instead = request.session().redirects.choose(router, led, request.rack(), offset);
    }
  }

  /**
   * After an error, franz-go stays with its follower for half an hour, unless that names another
   * node. But librdkafka then ignores the error. So only every second refusal in a row names one.
   */
  private void sendBackToLeaders() {
    boolean repeated = request.session().refused;
    request.session().refused = false;
    for (RecordPart part : parts) {
      FlotillaException why = part.failure;
      if (why != null && ErrorClass.isTransient(why.reason()) && part.topic != null) {
        request.session().refused = !repeated;
        part.instead = repeated ? router.leaderOf(part.id()).nodeId(0) : 0;
      }
    }
  }

  private void begin() {
    request.session().wakeFetch = this::wake;
    if (rack == Rack.OTHER && !request.forwards()) {
      parts.forEach(this::redirect);
    }
    List<RecordPart> remote =
        parts.stream().filter(part -> part.local == null && part.failure == null).toList();
    if (!remote.isEmpty()) {
      relay = new RecordRelay(router, context, request.isolation(), space, serial, this::wake);
      List<RecordPart> overdue = localFirst ? List.of() : request.session().turns.overdue(remote);
      isTurn = !overdue.isEmpty();
      relayed = isTurn ? overdue : remote;
      relay.start(relayed);
    }
    pass();
  }

  /** Thread-safe. Many signals cause one pass. */
  private void wake() {
    if (!result.isDone() && woken.compareAndSet(false, true)) {
      serial.execute(this::pass);
    }
  }

  private void pass() {
    woken.set(false);
    if (result.isDone()) {
      return;
    }
    long spentMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos);
    boolean hurried = isTurn || request.session().hurried.get() > 0;
    long leftMs = hurried ? 0 : Math.min(request.waitMs(), WAIT_MS_MAX) - spentMs;
    space.renew(leftMs <= 0);
    if (relay == null || localFirst) {
      readLocal();
    }
    RecordRelay others = relay;
    step(others == null ? () -> endPass(true, leftMs) : () -> readRelay(others, spentMs, leftMs));
  }

  /** Queues a step of a pass. Other callers get turns between steps. */
  private void step(Runnable task) {
    serial.execute(() -> {
      if (!result.isDone()) {
        task.run();
      }
    });
  }

  private void readLocal() {
    parts.forEach(part -> step(part::readLocal));
  }

  private void readRelay(RecordRelay others, long spentMs, long leftMs) {
    others.drain();
    boolean large = isTurn && others.awaitsLargeBatch();
    boolean heard =
        large
            ? spentMs >= Math.max(LARGE_BATCH_MS, request.waitMs())
            : others.isHeard() || spentMs >= RELAY_MS_MAX || space.left() == 0;
    if (heard) {
      readLocal();
    }
    if (heard && large) {
      LOG.warn(
          "a large batch from another node did not reach the single port in {} s; its consumer"
              + " needs a longer fetch.max.wait.ms, or another port user={} topics={}",
          spentMs / 1000,
          context.user(),
          relayed.stream().map(part -> part.wanted.topic()).distinct().limit(5).toList());
    }
    step(() -> endPass(heard, leftMs));
  }

  /**
   * @param heard false while other nodes must be waited for
   */
  private void endPass(boolean heard, long leftMs) {
    boolean due =
        space.awaitsTurn()
            ? System.nanoTime() - beganNanos > TURN_WAIT_MAX.toNanos()
            : space.holdsTurn() || (heard && (leftMs <= 0 || isEnough()));
    if (leaving.getAsBoolean() || context.account().isOver() || due) {
      finish();
      return;
    }
    waited = true;
    if (space.awaitsTurn() && relay != null) { // The turn may need the permit that the relay holds.
      relay.abandon();
    }
    if (heard) { // Otherwise this pass may not have read them.
      parts.forEach(part -> part.await(this::wake));
    }
    cancelAlarm();
    alarm =
        CallThreads.after(leftMs > 0 ? Math.min(leftMs, CHECK_MS) : CHECK_MS, serial, this::pass);
  }

  private boolean isEnough() {
    return space.bytes() >= request.bytesMin()
        || parts.isEmpty()
        || parts.stream().anyMatch(RecordPart::endsWait);
  }

  private void finish() {
    cleanUp();
    for (RecordPart part : parts) {
      if (waited && part.hasRecords()) { // The caller may have lost its permission meanwhile.
        try {
          context.caller().requireReadTopic(part.wanted.topic());
        } catch (FlotillaException why) {
          part.failure = why;
        }
      }
    }
    if (rack == Rack.SAME && !request.forwards()) {
      sendBackToLeaders();
    }
    parts.forEach(part -> part.count(rack));
    quota.passed(space.bytes());
    result.complete(new Fetched(parts.stream().map(RecordPart::end).toList(), quota.delayMs()));
    // Timers and signals may refer to this fetch for a while. They must not keep its records.
    result = CompletableFuture.completedFuture(new Fetched(List.of(), 0));
  }

  private void fail(Throwable thrown) {
    cleanUp();
    result.completeExceptionally(thrown);
  }

  private void cleanUp() {
    request.session().wakeFetch = () -> {};
    request.session().hurried.updateAndGet(left -> Math.max(0, left - 1));
    cancelAlarm();
    space.close();
    parts.forEach(RecordPart::cancelWait);
    if (relay != null) {
      relay.close();
      request.session().turns.ended(relayed, isTurn ? System.nanoTime() - beganNanos : 0);
    }
  }

  private void cancelAlarm() {
    if (alarm != null) {
      alarm.cancel();
    }
  }
}
