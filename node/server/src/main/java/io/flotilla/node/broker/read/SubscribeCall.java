package io.flotilla.node.broker.read;

import static io.flotilla.node.broker.read.TopicReader.READ_BYTES;

import io.flotilla.batch.BatchLimits;
import io.flotilla.node.broker.request.EventTraces;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.broker.stream.AdmittedStream;
import io.flotilla.node.broker.stream.OpenStreams;
import io.flotilla.node.broker.stream.StreamCall;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.router.Router;
import io.flotilla.node.trace.Traces;
import io.flotilla.proto.types.v1.PartitionOffset;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.proto.v1.GoAway;
import io.flotilla.proto.v1.ListedOffset;
import io.flotilla.proto.v1.SubscribeRequest;
import io.flotilla.proto.v1.SubscribeResponse;
import io.flotilla.retry.ErrorClass;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One subscription: resolves the start position, then writes events from a {@link TopicReader} to
 * the transport. It is idle while the transport is not ready.
 *
 * <p>Everything runs on its serial executor; the transport, replicas and other nodes only wake it.
 * Nothing is read while the transport is not ready. So a stalled subscriber holds only the batches
 * of one read, plus one more read for each remote node. The call has no thread of its own.
 */
final class SubscribeCall extends StreamCall<SubscribeResponse> {

  /** How many chunks are sent before the thread is yielded to other calls. */
  private static final int CHUNKS_A_TURN = 16;

  private final SubscribeRequest request;
  private final Router router;
  private final TopicInfo topic;
  private final List<Integer> partitions;
  private final TopicReader reader;
  private final Traces traces;
  private final Map<Integer, ListedOffset> unsentStarts = new HashMap<>();
  private int partitionCount; // how many of the topic's partitions this call covers
  private long sent;
  private boolean started;
  private boolean over;
  private boolean caughtUpSent;

  SubscribeCall(
      SubscribeRequest request,
      TopicInfo topic,
      Router router,
      BatchLimits limits,
      Traces traces,
      AdmittedStream<SubscribeResponse> stream) {
    super(stream);
    this.request = request;
    this.router = router;
    this.traces = traces;
    this.topic = topic;
    this.partitionCount = topic.partitionCount();
    this.partitions = ReadChecks.partitions(request.getPartitionsList(), topic);

    ReadChecks.subscribe(request, topic, partitions);
    this.reader =
        new TopicReader(
            router,
            topic,
            context,
            limits,
            READ_BYTES,
            new RelayPermits(charged, serial),
            serial,
            this::pump,
            this::fail);
  }

  /** Looks up the topic. A resuming client may name partitions that are still unknown here. */
  static CompletableFuture<TopicInfo> topic(
      SubscribeRequest request, Router router, RequestContext context) {
    List<Integer> named = new ArrayList<>(request.getPartitionsList());
    request.getResumeList().forEach(at -> named.add(at.getPartition()));
    return router.topics().find(request.getTopic(), request.getTopicId(), named, context.account());
  }

  void begin(StartPositions positions) {
    register();
    serial.execute(() -> keepAlive(this::afterSilence));
    CompletableFuture<Map<Integer, Long>> ends =
        request.getUntilEnd()
            ? positions.ends(topic, partitions, context)
            : CompletableFuture.completedFuture(Map.of());
    var begins = positions.resolve(topic, wanted(), context);
    for (PartitionOffset at : request.getResumeList()) {
      begins = begins.thenCombine(resumed(positions, at), SubscribeCall::with);
    }
    var unused =
        begins
            .thenCombine(ends, Start::new)
            .whenComplete((start, thrown) -> serial.execute(() -> start(start, thrown)));
  }

  private record Start(Map<Integer, ListedOffset> positions, Map<Integer, Long> ends) {}

  /** The partitions that start at the request's position. */
  private Map<Integer, Position> wanted() {
    Map<Integer, Position> wanted = new HashMap<>();
    int countThen = ReadChecks.countThen(request, topic);
    partitions.stream().filter(p -> p < countThen).forEach(p -> wanted.put(p, request.getStart()));
    request.getResumeList().forEach(at -> wanted.remove(at.getPartition()));
    return wanted;
  }

  /** Added partitions start at offset 0. The source reports the events that were deleted since. */
  private static Map<Integer, ListedOffset> added(int countBefore, int count) {
    Map<Integer, ListedOffset> added = new HashMap<>();
    for (int partition = countBefore; partition < count; partition++) {
      added.put(partition, ListedOffset.getDefaultInstance());
    }
    return added;
  }

  /** A resume offset below the log start is not rejected. The source skips the deleted events. */
  private CompletableFuture<PartitionOffset> resumed(StartPositions positions, PartitionOffset at) {
    return positions
        .resolve(
            topic,
            Map.of(at.getPartition(), StartPositions.at(at.getOffset(), at.getHistory())),
            context)
        .thenApply(found -> withHistory(at, found.get(at.getPartition())))
        .exceptionally(
            thrown -> {
              FlotillaException why = StatusMapper.rejection(thrown);
              String kept = why.metadata().get("log_start");
              if (kept == null || at.getOffset() < 0 || at.getOffset() >= Long.parseLong(kept)) {
                throw why;
              }
              return at;
            });
  }

  private static PartitionOffset withHistory(PartitionOffset at, @Nullable ListedOffset found) {
    return at.getHistory() != 0 || found == null
        ? at
        : at.toBuilder().setHistory(found.getHistory()).build();
  }

  private static Map<Integer, ListedOffset> with(
      Map<Integer, ListedOffset> begins, PartitionOffset resumed) {
    Map<Integer, ListedOffset> all = new HashMap<>(begins);
    all.put(
        resumed.getPartition(),
        ListedOffset.newBuilder()
            .setOffset(resumed.getOffset())
            .setHistory(resumed.getHistory())
            .build());
    return all;
  }

  private void start(@Nullable Start start, @Nullable Throwable thrown) {
    if (thrown != null) {
      fail(thrown);
    } else if (start != null && !writer.ended()) {
      started = true;
      Map<Integer, ListedOffset> all = added(ReadChecks.countThen(request, topic), partitionCount);
      all.putAll(start.positions());
      open(all, start.ends());
      pump();
    }
  }

  private void open(Map<Integer, ListedOffset> starts, Map<Integer, Long> ends) {
    reader.open(StartPositions.numbers(starts), ends);
    starts.forEach((partition, at) -> reader.expect(partition, at.getHistory()));
    unsentStarts.putAll(starts);
  }

  private SubscribeResponse afterSilence() {
    readAdded();
    if (request.getUntilEnd() && !reader.waiting().isEmpty()) {
      var unused =
          new StartPositions(router)
              .ends(topic, reader.waiting(), context)
              .whenComplete((ends, thrown) -> serial.execute(() -> lowerEnds(ends, thrown)));
    }
    return response().build();
  }

  /**
   * A restore or a recovery may have shortened a log. Only its leader can tell that from a replica
   * that lags. After a transient error, the next silence asks again.
   */
  private void lowerEnds(@Nullable Map<Integer, Long> ends, @Nullable Throwable thrown) {
    if (ends != null && !over) {
      ends.forEach(reader::lowerEnd);
      pump();
    } else if (thrown != null && !ErrorClass.isTransient(StatusMapper.rejection(thrown).reason())) {
      fail(thrown);
    }
  }

  /** A subscription to the entire topic also reads new partitions, from their first event. */
  private void readAdded() {
    TopicInfo now = router.image().topic(topic.topicId());
    boolean whole = request.getPartitionsCount() == 0 && !request.getUntilEnd();
    if (now != null && now.partitionCount() > partitionCount && whole && started && !over) {
      open(added(partitionCount, now.partitionCount()), Map.of());
      partitionCount = now.partitionCount();
    }
  }

  @Override
  protected void pump() {
    if (!started || writer.ended()) {
      return;
    }
    writer.drain();
    readAdded();
    for (int i = 0; i < CHUNKS_A_TURN && writer.ready() && throttle.allows(); i++) {
      EventChunk chunk = reader.next(READ_BYTES, left());
      if (chunk.isEmpty()) {
        break;
      }
      send(chunk);
      if (left() == 0) {
        complete();
        return;
      }
    }
    if (reader.done()) {
      complete();
      return;
    }
    rest();
  }

  /** Ends this turn. Notifies the client if it has caught up, or schedules the next turn. */
  private void rest() {
    if (writer.ended()) {
      return;
    }
    boolean more = reader.mayHaveMore();
    if (more && writer.ready() && throttle.allows()) {
      serial.execute(this::pump);
    } else if (!more) {
      sendCaughtUp();
    }
  }

  private void sendCaughtUp() {
    if (!caughtUpSent && writer.ready() && reader.caughtUp()) {
      caughtUpSent = true;
      writer.send(response().setCaughtUp(true).build());
    }
  }

  private void send(EventChunk chunk) {
    sent += chunk.events().size();
    caughtUpSent = false;
    EventTraces.delivered(traces, topic.name(), "", chunk.events());
    writer.send(response().addAllEvents(chunk.events()).addAllSkipped(chunk.skipped()).build());
  }

  private SubscribeResponse.Builder response() {
    SubscribeResponse.Builder response = SubscribeResponse.newBuilder().setTopicId(topic.topicId());
    unsentStarts.forEach(
        (partition, at) ->
            response
                .addStartedAtBuilder()
                .setPartition(partition)
                .setOffset(at.getOffset())
                .setHistory(at.getHistory()));
    unsentStarts.clear();
    return response;
  }

  private long left() {
    return request.getMaxEvents() == 0 ? Long.MAX_VALUE : request.getMaxEvents() - sent;
  }

  @Override
  protected void goAway(GoAway goAway) {
    cleanUp();
    writer.endWith(response().setGoAway(goAway).build(), OpenStreams.end(goAway));
  }

  @Override
  protected void cleanUp() {
    over = true;
    unregister();
    reader.closeWithCall();
  }
}
