package io.flotilla.node.broker.verify;

import com.google.protobuf.ByteString;
import io.flotilla.node.broker.verify.ReplicaSource.Response;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.internal.v1.DigestReplicaRequest;
import io.flotilla.proto.internal.v1.DigestReplicaResponse;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.ReplicaVerdict;
import io.flotilla.proto.v1.ReplicaVerification;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Compares the replicas of a partition range by range, while appends and trims continue. A range
 * that differs is narrowed down to the batch that differs. The majority of replicas decides which
 * version of that batch is correct. Single use; confined to its thread, which it blocks.
 */
final class PartitionVerifier {

  private static final int PIECE_BYTES = 4 << 20;
  private static final int NARROWING = 8;
  private static final int SETTLING_ATTEMPTS = 100;

  /** The limit on rereads of a range while replicas are at different stages of compaction. */
  private static final int COMPACTION_ATTEMPTS = 1_000;

  /** Receives progress reports; may throw an exception to cancel the verification. */
  @FunctionalInterface
  interface Progress {
    void reached(long from, long reached, long end);
  }

  private record Content(long reachedOffset, ByteString sha256) {}

  private final PartitionId partition;
  private final ReplicaSource source;
  private final Progress progress;
  private final long pauseNanos;
  private final List<VerifiedReplica> replicas = new ArrayList<>();
  private long at;
  private int pieceBytes = PIECE_BYTES;
  private int compactionAttempts;

  /**
   * @param settling how long replicas may take to catch up with the most advanced one
   */
  PartitionVerifier(
      PartitionId partition,
      Collection<Integer> nodes,
      ReplicaSource source,
      Progress progress,
      Duration settling) {
    this.pauseNanos = settling.toNanos() / SETTLING_ATTEMPTS;
    this.partition = partition;
    this.source = source;
    this.progress = progress;
    nodes.stream().sorted().forEach(node -> replicas.add(new VerifiedReplica(node)));
  }

  /** Runs the comparison, and returns the verdict for each node. */
  List<ReplicaVerification> run() {
    long wanted = settle();
    long end = comparing().stream().mapToLong(VerifiedReplica::highWatermark).min().orElse(wanted);
    long from = logStart();
    at = from;
    while (at < end && !comparing().isEmpty()) {
      progress.reached(from, at, end);
      comparePiece(end);
    }
    progress.reached(from, at, end);
    compareHistories(from);
    for (VerifiedReplica replica : comparing()) {
      if (end < wanted && replica.highWatermark() < wanted) {
        replica.good(
            ReplicaVerdict.REPLICA_VERDICT_BEHIND,
            "it has applied up to offset " + replica.highWatermark() + " of " + wanted);
      } else {
        replica.good(ReplicaVerdict.REPLICA_VERDICT_EQUAL, "");
      }
    }
    return replicas.stream().map(VerifiedReplica::toProto).toList();
  }

  private List<VerifiedReplica> comparing() {
    return replicas.stream().filter(VerifiedReplica::comparing).toList();
  }

  private long logStart() {
    return comparing().stream().mapToLong(VerifiedReplica::logStart).max().orElse(0);
  }

  /** Waits briefly until all replicas reach the highest high watermark, and returns that offset. */
  private long settle() {
    askNumbers();
    long wanted = comparing().stream().mapToLong(VerifiedReplica::highWatermark).max().orElse(0);
    for (int attempt = 1; attempt < SETTLING_ATTEMPTS; attempt++) {
      if (comparing().stream().allMatch(replica -> replica.highWatermark() >= wanted)) {
        break;
      }
      LockSupport.parkNanos(pauseNanos);
      askNumbers();
    }
    return wanted;
  }

  private void askNumbers() {
    ask(comparing(), request(0, 0, 0)).forEach(VerifiedReplica::numbers);
  }

  private DigestReplicaRequest request(long from, long to, int bytes) {
    return DigestReplicaRequest.newBuilder()
        .setPartitionId(partition.toLong())
        .setFromOffset(from)
        .setToOffset(to)
        .setBytesMax(bytes)
        .build();
  }

  /**
   * Collects the responses. A replica that fails is excluded, unless the range was just trimmed.
   */
  private Map<VerifiedReplica, DigestReplicaResponse> ask(
      List<VerifiedReplica> asked, DigestReplicaRequest request) {
    Map<Integer, Response> told =
        source.ask(asked.stream().map(VerifiedReplica::node).toList(), request);
    Map<VerifiedReplica, DigestReplicaResponse> responses = new LinkedHashMap<>();
    for (VerifiedReplica replica : asked) {
      Response one = told.get(replica.node());
      DigestReplicaResponse response = one == null ? null : one.response();
      if (response != null) {
        responses.put(replica, response);
      } else {
        refused(replica, one == null ? null : one.rejection());
      }
    }
    return responses;
  }

  private static void refused(VerifiedReplica replica, @Nullable FlotillaException rejection) {
    if (rejection == null) {
      replica.bad(ReplicaVerdict.REPLICA_VERDICT_UNREACHABLE, 0, "its node did not answer");
    } else if (rejection.reason() != ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE) {
      replica.bad(
          ReplicaVerdict.REPLICA_VERDICT_UNREACHABLE, 0, String.valueOf(rejection.getMessage()));
    }
  }

  /** Compares the next range. Then advances, excludes replicas, or narrows the next range. */
  private void comparePiece(long end) {
    List<VerifiedReplica> all = comparing();
    VerifiedReplica first = all.get(0);
    DigestReplicaResponse measure = ask(List.of(first), request(at, end, pieceBytes)).get(first);
    if (measure == null) {
      skipTrimmed();
      return;
    }
    if (measure.getBatches() == 0 && !measure.getCorrupt().isEmpty()) {
      first.bad(ReplicaVerdict.REPLICA_VERDICT_CORRUPT, at, measure.getCorrupt());
      return;
    }
    List<VerifiedReplica> others = all.subList(1, all.size());
    Map<VerifiedReplica, DigestReplicaResponse> responses = new LinkedHashMap<>();
    responses.put(first, measure);
    responses.putAll(
        ask(others, request(at, measure.getReachedOffset(), ReplicaDigests.BYTES_MAX)));
    if (responses.size() < comparing().size()) {
      skipTrimmed();
    } else if (isBeingCompacted(responses.values())) {
      if (compactionAttempts++ < COMPACTION_ATTEMPTS) {
        LockSupport.parkNanos(pauseNanos);
      } else {
        leaveBehind(responses);
      }
    } else if (responses.values().stream().map(PartitionVerifier::content).distinct().count()
        == 1) {
      accept(responses);
      pieceBytes = Math.min(PIECE_BYTES, Math.max(1, pieceBytes) * 2);
    } else if (measure.getBatches() > 1) {
      pieceBytes /= NARROWING;
    } else {
      findDiffering(responses);
    }
  }

  /**
   * Whether some replicas have compacted the range further than others. They will soon be equal.
   */
  private static boolean isBeingCompacted(Collection<DigestReplicaResponse> pieces) {
    return pieces.stream().anyMatch(DigestReplicaResponse::getCompactedMeanwhile)
        || pieces.stream().mapToLong(DigestReplicaResponse::getRemovedEvents).distinct().count()
            > 1;
  }

  /** Stops waiting for compaction. Marks the slower replicas as behind, not as damaged. */
  private void leaveBehind(Map<VerifiedReplica, DigestReplicaResponse> responses) {
    long most =
        responses.values().stream()
            .mapToLong(DigestReplicaResponse::getRemovedEvents)
            .max()
            .orElse(0);
    responses.forEach(
        (replica, piece) -> {
          if (piece.getCompactedMeanwhile() || piece.getRemovedEvents() < most) {
            replica.bad(
                ReplicaVerdict.REPLICA_VERDICT_BEHIND, at, "it is at another step of compaction");
          }
        });
  }

  private static Content content(DigestReplicaResponse piece) {
    return new Content(piece.getReachedOffset(), piece.getSha256());
  }

  private void accept(Map<VerifiedReplica, DigestReplicaResponse> responses) {
    responses.forEach(VerifiedReplica::add);
    compactionAttempts = 0;
    at = responses.values().iterator().next().getReachedOffset();
  }

  /** Skips a range that some replicas have trimmed or evicted. Continues where all have data. */
  private void skipTrimmed() {
    askNumbers();
    at = Math.max(at, logStart());
  }

  /** Decides which replicas are wrong when a single batch differs. */
  private void findDiffering(Map<VerifiedReplica, DigestReplicaResponse> responses) {
    Map<Content, Map<VerifiedReplica, DigestReplicaResponse>> groups = new LinkedHashMap<>();
    responses.forEach(
        (replica, piece) -> {
          if (piece.getBatches() == 0) {
            replica.bad(ReplicaVerdict.REPLICA_VERDICT_CORRUPT, at, piece.getCorrupt());
          } else {
            groups
                .computeIfAbsent(content(piece), unused -> new LinkedHashMap<>())
                .put(replica, piece);
          }
        });
    int most = groups.values().stream().mapToInt(Map::size).max().orElse(0);
    boolean decided = groups.values().stream().filter(group -> group.size() == most).count() == 1;
    for (Map<VerifiedReplica, DigestReplicaResponse> group : groups.values()) {
      if (decided && group.size() == most) {
        accept(group);
      } else {
        group.forEach(
            (replica, piece) ->
                replica.bad(
                    ReplicaVerdict.REPLICA_VERDICT_DIFFERENT,
                    at,
                    decided
                        ? "most replicas have a different batch at this offset"
                        : "the replicas differ, and no majority agrees"));
      }
    }
  }

  /**
   * Compares the hash chains, which also cover trimmed events. Replicas with the same end offset
   * must have the same chain.
   */
  private void compareHistories(long from) {
    askNumbers();
    for (int attempt = 1; attempt < SETTLING_ATTEMPTS && endsDiffer(); attempt++) {
      LockSupport.parkNanos(pauseNanos / 10);
      askNumbers();
    }
    Map<ByteString, List<VerifiedReplica>> chains = new LinkedHashMap<>();
    if (!endsDiffer()) {
      comparing()
          .forEach(
              replica ->
                  chains
                      .computeIfAbsent(replica.chain(), unused -> new ArrayList<>())
                      .add(replica));
    }
    if (chains.size() > 1) {
      int most = chains.values().stream().mapToInt(List::size).max().orElse(0);
      boolean decided = chains.values().stream().filter(c -> c.size() == most).count() == 1;
      for (List<VerifiedReplica> group : chains.values()) {
        if (!decided || group.size() < most) {
          group.forEach(
              replica ->
                  replica.bad(
                      ReplicaVerdict.REPLICA_VERDICT_DIFFERENT,
                      from,
                      "its hash chain differs: it had different batches before the log start"));
        }
      }
    }
  }

  private boolean endsDiffer() {
    return comparing().stream().mapToLong(VerifiedReplica::highWatermark).distinct().count() > 1;
  }
}
