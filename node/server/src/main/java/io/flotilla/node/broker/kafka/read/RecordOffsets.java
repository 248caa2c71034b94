package io.flotilla.node.broker.kafka.read;

import io.flotilla.batch.BatchLimits;
import io.flotilla.node.broker.group.ResumeCalls;
import io.flotilla.node.broker.kafka.read.RecordReadApi.Answer;
import io.flotilla.node.broker.kafka.read.RecordReadApi.Question;
import io.flotilla.node.broker.read.OffsetLookup;
import io.flotilla.node.broker.request.FieldChecks;
import io.flotilla.node.broker.request.PartitionLookup;
import io.flotilla.node.broker.request.PeerCalls;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.Isolation;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.router.LeaderCall;
import io.flotilla.node.router.Router;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.ListedOffset;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.LongFunction;

/** Looks up offsets for one request of a Kafka client. Thread-safe. */
final class RecordOffsets {

  /** After this time the client gets an error, and asks again. */
  private static final Duration FORWARDING_MAX = Duration.ofSeconds(5);

  private static final Answer NONE = new Answer(-1, -1, null);

  private final Router router;
  private final RequestContext context;
  private final Isolation isolation;

  RecordOffsets(Router router, RequestContext context, Isolation isolation, boolean forwards) {
    this.isolation = isolation;
    this.router = router;
    this.context = forwards ? context.asking(FORWARDING_MAX) : context.onlyHere();
  }

  CompletableFuture<List<Answer>> answer(
      List<Question> questions,
      String clientId,
      Resumed connection,
      Resets resets,
      Answers answers) {
    long reader = ResumeCalls.reader(context.caller().owner(), clientId);
    return each(
        questions, (topic, asked) -> resume(topic, asked, reader, connection, resets, answers));
  }

  /** A consumer without a position asks for the start or the end. Either ends its points. */
  private CompletableFuture<Answer> resume(
      TopicInfo topic,
      Question asked,
      long reader,
      Resumed connection,
      Resets resets,
      Answers answers) {
    int partition = asked.partition();
    boolean latest = asked.timeMs() == RecordReadApi.LATEST;
    if (!latest && asked.timeMs() != RecordReadApi.EARLIEST) {
      return answer(topic, partition, asked.timeMs());
    }
    PartitionId id = topic.partition(partition);
    long resetMs = resets.readMs(reader, id);
    long endMs = resetMs != 0 && connection.needsReset(id) ? resetMs : 0;
    return (latest ? endAt(topic, partition, endMs) : answer(topic, partition, asked.timeMs()))
        .thenCompose(found ->
            new ResumeCalls(router)
                .ask(id, reader, context)
                .thenApply(points -> {
                  long version = points.getResumeVersion();
                  if (!points.hasResumeOffset() || !connection.needs(id, version)) {
                    return found;
                  }
                  long start = Math.min(found.offset(), points.getResumeOffset());
                  answers.add(reader, id, start, version);
                  return new Answer(start, -1, null);
                }));
  }

  /** The end of the log at a time; 0 = now. */
  CompletableFuture<Answer> endAt(TopicInfo topic, int partition, long timeMs) {
    return ask(topic, partition, latest(timeMs));
  }

  private static Position latest(long timeMs) {
    return Position.newBuilder().setKind(StartFrom.START_FROM_LATEST).setTimeUnixMs(timeMs).build();
  }

  /** See {@link RecordReadApi#lostFrom}. */
  CompletableFuture<List<Answer>> lostFrom(List<Question> questions) {
    return each(
        questions,
        (topic, asked) ->
            list(topic, asked.partition(), latest(asked.timeMs()))
                .thenApply(at ->
                    at.hasLostFromOffset() ? new Answer(at.getLostFromOffset(), -1, null) : NONE));
  }

  private CompletableFuture<List<Answer>> each(
      List<Question> questions, BiFunction<TopicInfo, Question, CompletableFuture<Answer>> lookup) {
    var topics = new PartitionLookup(router, context, Operation.OPERATION_DESCRIBE);
    return PeerCalls.all(
        questions.stream()
            .map(asked ->
                topics
                    .find(asked.topic(), asked.partition())
                    .thenCompose(topic -> lookup.apply(topic, asked))
                    .exceptionally(thrown -> new Answer(-1, -1, StatusMapper.rejection(thrown))))
            .toList());
  }

  private CompletableFuture<Answer> answer(TopicInfo topic, int partition, long timeMs) {
    if (timeMs == RecordReadApi.LARGEST_TIMESTAMP) {
      return largest(topic, partition);
    }
    Position.Builder position = Position.newBuilder();
    if (timeMs == RecordReadApi.EARLIEST) {
      position.setKind(StartFrom.START_FROM_EARLIEST);
    } else if (timeMs <= RecordReadApi.EARLIEST_LOCAL
        && timeMs >= RecordReadApi.EARLIEST_NOT_TIERED) {
      return list(topic, partition, position.setKind(StartFrom.START_FROM_EARLIEST).build())
          .thenApply(at -> new Answer(tierBound(topic, at, timeMs), -1, null));
    } else {
      FieldChecks.notNegative("the timestamp", timeMs);
      position
          .setKind(StartFrom.START_FROM_TIME)
          .setTimeUnixMs(Math.min(timeMs, BatchLimits.TIMESTAMP_MS_MAX));
    }
    return ask(topic, partition, position.build());
  }

  /** An event counts as tiered once it has left the nodes' disks. */
  private static long tierBound(TopicInfo topic, ListedOffset start, long kind) {
    long local = Math.max(start.getOffset(), start.getLocalStartOffset());
    if (kind == RecordReadApi.LATEST_TIERED) {
      return local > start.getOffset() ? local - 1 : -1;
    }
    return kind == RecordReadApi.EARLIEST_LOCAL || topic.evicts() ? local : -1;
  }

  /** Asks the leader. Fails with OFFSET_OUT_OF_RANGE for an offset that it does not have. */
  CompletableFuture<Answer> ask(TopicInfo topic, int partition, Position position) {
    return list(topic, partition, position).thenApply(this::visible);
  }

  private CompletableFuture<ListedOffset> list(TopicInfo topic, int partition, Position position) {
    return new OffsetLookup(router)
        .list(topic, List.of(partition), position, context)
        .thenApply(found -> Objects.requireNonNull(found.get(partition)));
  }

  /** For a reader of committed events, the log ends at the stable offset. */
  private Answer visible(ListedOffset at) {
    boolean hidden =
        isolation == Isolation.READ_COMMITTED
            && at.hasStableOffset()
            && at.getOffset() >= at.getStableOffset();
    if (!at.hasOffset() || (hidden && at.hasTimestampUnixMs())) {
      return NONE;
    }
    return new Answer(
        hidden ? at.getStableOffset() : at.getOffset(),
        at.hasTimestampUnixMs() ? at.getTimestampUnixMs() : -1,
        null);
  }

  /** The first event with the latest time. A leader searches after one confirmation. */
  private CompletableFuture<Answer> largest(TopicInfo topic, int partition) {
    return new LeaderCall(router, context.direct())
        .onLeader(
            topic.partition(partition),
            led ->
                led.end()
                    .thenCompose(end ->
                        search(timeMs -> here(led, timeMs), led.state().getMaxTimestampUnixMs())),
            node -> largestThere(topic, partition));
  }

  private CompletableFuture<Answer> largestThere(TopicInfo topic, int partition) {
    return list(topic, partition, latest(0))
        .thenApply(at ->
            at.hasMaxTimestampUnixMs() ? at.getMaxTimestampUnixMs() : BatchLimits.TIMESTAMP_MS_MAX)
        .thenCompose(maxMs -> search(timeMs -> answer(topic, partition, timeMs), maxMs));
  }

  private CompletableFuture<Answer> here(Partition led, long timeMs) {
    return context
        .compose(
            CompletableFuture.completedFuture(led),
            same -> context.lookups(led).firstAtOrAfter(timeMs, context))
        .thenApply(found ->
            found
                .filter(hit -> hit.offset() < led.bounds().readableEnd(isolation))
                .map(hit -> new Answer(hit.offset(), hit.timestampMs(), null))
                .orElse(NONE));
  }

  /**
   * Takes one search, unless the event with the latest time is deleted or in an open transaction.
   *
   * @param maxMs the latest time that the partition has ever had; -1 if none
   */
  static CompletableFuture<Answer> search(
      LongFunction<CompletableFuture<Answer>> from, long maxMs) {
    return from.apply(Math.max(0, maxMs))
        .thenCompose(hit ->
            hit.offset() >= 0 || maxMs <= 0
                ? CompletableFuture.completedFuture(hit)
                : searchBelow(from, maxMs));
  }

  private static CompletableFuture<Answer> searchBelow(
      LongFunction<CompletableFuture<Answer>> from, long maxMs) {
    return from.apply(0)
        .thenCompose(first ->
            search(from, first.offset() < 0 ? maxMs : first.timestampMs() + 1, maxMs - 1, first));
  }

  /** A binary search for the latest time at or after which there is an event. */
  private static CompletableFuture<Answer> search(
      LongFunction<CompletableFuture<Answer>> from, long low, long high, Answer best) {
    if (low > high) {
      return CompletableFuture.completedFuture(best);
    }
    long middle = (low + high) >>> 1;
    return from.apply(middle)
        .thenCompose(hit ->
            hit.offset() < 0
                ? search(from, low, middle - 1, best)
                : search(from, hit.timestampMs() + 1, high, hit));
  }
}
