package io.flotilla.node.kafka.data;

import com.google.common.primitives.Ints;
import io.flotilla.kafka.wire.message.FetchRequestData;
import io.flotilla.kafka.wire.message.FetchRequestData.FetchPartition;
import io.flotilla.kafka.wire.message.FetchRequestData.FetchTopic;
import io.flotilla.kafka.wire.message.FetchResponseData;
import io.flotilla.kafka.wire.message.FetchResponseData.FetchableTopicResponse;
import io.flotilla.kafka.wire.message.FetchResponseData.PartitionData;
import io.flotilla.kafka.wire.protocol.ApiKeys;
import io.flotilla.kafka.wire.protocol.Errors;
import io.flotilla.node.broker.read.RecordReadApi;
import io.flotilla.node.broker.read.RecordReadApi.Fetched;
import io.flotilla.node.broker.read.RecordReadApi.Filler;
import io.flotilla.node.broker.read.RecordReadApi.Read;
import io.flotilla.node.broker.read.RecordReadApi.Request;
import io.flotilla.node.broker.read.RecordReadApi.Wanted;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.kafka.call.Api;
import io.flotilla.node.kafka.call.Call;
import io.flotilla.node.kafka.call.RecordParts;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Isolation;
import io.flotilla.proto.v1.FetchRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The Fetch API. Leader epochs are ignored. Thread-safe. */
public record Fetch(RecordReadApi reader) {

  private static final int OLDEST = 4;
  private static final int ZSTD_SINCE = 10;
  private static final int READ_COMMITTED = 1;

  /** The heap that a fetch needs for each partition. */
  private static final int PARTITION_BYTES = 512;

  public Api<FetchRequestData> api() {
    return Api.of(ApiKeys.FETCH, OLDEST, 12, FetchRequestData.class, this::serve)
        .withErrors(Fetch::error);
  }

  private CompletableFuture<FetchResponseData> serve(FetchRequestData request, Call call) {
    FetchSession session =
        call.connection()
            .state(FetchSession.class, () -> new FetchSession(call.connection().holdState()));
    List<Wanted> listed = listed(request);

    Errors error = session.update(request, listed);
    if (error != Errors.NONE) {
      return CompletableFuture.completedFuture(new FetchResponseData().setErrorCode(error.code()));
    }
    List<Wanted> parts = session.id() == 0 ? listed : session.wanted();
    int continued = request.sessionEpoch() > 0 ? session.id() : 0;
    return CompletableFuture.completedFuture(unlistedBytes(parts, listed.size()))
        .thenAccept(call::reserveInSteps)
        .thenCompose(
            reserved ->
                call.admit(FetchRequest.getDescriptor(), Duration.ofMillis(request.maxWaitMs())))
        .thenCompose(admission -> reader.fetch(admission, request(request, parts, call)))
        .thenApply(fetched -> response(request, session, parts, fetched))
        .exceptionally(thrown -> throttled(thrown).setSessionId(continued));
  }

  /** The partitions that the request lists were charged when it was parsed. */
  private static long unlistedBytes(List<Wanted> parts, int listed) {
    return PARTITION_BYTES * Math.max(0L, (long) parts.size() - listed);
  }

  /** Over its quota, a consumer gets an empty response that tells it how long to pause. */
  private static FetchResponseData throttled(Throwable thrown) {
    FlotillaException why = StatusMapper.rejection(thrown);
    Duration pause = why.retryAfter();
    if (pause == null) {
      throw why;
    }
    return new FetchResponseData().setThrottleTimeMs(Ints.saturatedCast(pause.toMillis()));
  }

  private static List<Wanted> listed(FetchRequestData request) {
    List<Wanted> parts = new ArrayList<>();
    for (FetchTopic topic : request.topics()) {
      for (FetchPartition one : topic.partitions()) {
        parts.add(
            new Wanted(topic.topic(), one.partition(), one.fetchOffset(), one.partitionMaxBytes()));
      }
    }
    return parts;
  }

  private static Request request(FetchRequestData request, List<Wanted> parts, Call call) {
    // kafka-python 2.0 uses the oldest version, and fails if it gets only an empty batch.
    Filler empty = call.version() == OLDEST ? Filler.EMPTY_BATCH_NEVER_ALONE : Filler.EMPTY_BATCH;
    return new Request(
        parts,
        request.minBytes(),
        request.maxBytes(),
        request.maxWaitMs(),
        call.connection().listener().isSingle(),
        call.version() >= ZSTD_SINCE,
        isolation(request.isolationLevel()),
        request.isolationLevel() == READ_COMMITTED ? Filler.MARKER : empty);
  }

  static Isolation isolation(byte level) {
    return level == READ_COMMITTED ? Isolation.READ_COMMITTED : Isolation.READ_UNCOMMITTED;
  }

  private static FetchResponseData response(
      FetchRequestData request, FetchSession session, List<Wanted> parts, Fetched fetched) {
    FetchResponseData response =
        new FetchResponseData()
            .setSessionId(session.id())
            .setThrottleTimeMs(Ints.saturatedCast(fetched.throttleMs()));
    Iterator<Read> reads = fetched.parts().iterator();
    FetchableTopicResponse topic = null;
    for (Wanted one : parts) {
      Read read = reads.next();
      if (session.report(one, read)) {
        if (topic == null || !topic.topic().equals(one.topic())) {
          topic = new FetchableTopicResponse().setTopic(one.topic());
          response.responses().add(topic);
        }
        topic.partitions().add(partition(request, read).setPartitionIndex(one.partition()));
      }
    }
    return response;
  }

  private static PartitionData partition(FetchRequestData request, Read read) {
    FlotillaException why = read.failure();
    Errors error = why == null ? Errors.NONE : error(why);
    boolean listsAborted =
        why == null
            ? request.isolationLevel() == READ_COMMITTED
            : error != Errors.OFFSET_OUT_OF_RANGE;
    return new PartitionData()
        .setErrorCode(error.code())
        .setHighWatermark(read.bounds().end())
        .setLastStableOffset(read.bounds().stable())
        .setLogStartOffset(read.bounds().start())
        .setAbortedTransactions(listsAborted ? List.of() : null)
        .setRecords(new RecordParts(read.records()));
  }

  /** Java's consumer throws at most other errors, even at a timeout. */
  static Errors error(FlotillaException why) {
    return switch (why.reason()) {
      case ERROR_REASON_OFFSET_OUT_OF_RANGE -> Errors.OFFSET_OUT_OF_RANGE;
      case ERROR_REASON_CORRUPT_BATCH -> Errors.CORRUPT_MESSAGE;
      case ERROR_REASON_PERMISSION_DENIED -> Errors.TOPIC_AUTHORIZATION_FAILED;
      case ERROR_REASON_TOPIC_NOT_FOUND,
          ERROR_REASON_PARTITION_NOT_FOUND,
          ERROR_REASON_WRONG_TOPIC_INCARNATION ->
          Errors.UNKNOWN_TOPIC_OR_PARTITION;
      default -> Errors.NOT_LEADER_OR_FOLLOWER;
    };
  }
}
