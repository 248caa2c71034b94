package io.flotilla.node.broker.group;

import io.flotilla.node.broker.request.PeerCalls;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.core.log.TimeHit;
import io.flotilla.node.model.FeatureLevel;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.LogBounds;
import io.flotilla.node.partition.OffsetProposer.Waiting;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.router.Router;
import io.flotilla.proto.internal.v1.OffsetSnapshot;
import io.flotilla.proto.internal.v1.Proposal;
import io.flotilla.proto.internal.v1.ReadOffsetsRequest;
import io.flotilla.proto.internal.v1.ReadOffsetsResponse;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.OffsetCommand;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.PartitionTransaction;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.TransactionHold;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves local and remote requests for the committed offsets of the partitions that this node
 * leads. Thread-safe.
 */
public record LeaderOffsetCalls(Router router) {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderOffsetCalls.class);

  /** Proposes a command. A claim first gets its start offset. */
  public static CompletableFuture<AppendOutcome> propose(
      Partition partition, Proposal proposal, RequestContext context) {
    OffsetCommand command = proposal.getCommand().getCommittedOffset();
    if (command.getResolve().getReopenAppendUnixMsCount() > 0) {
      var offsets = partition.committedOffsets();
      return context.compose(
          partition.end(), end -> offsets.propose(offsets.withKnownOrigins(command)));
    }
    boolean clears = command.getCommit().getOffset() < 0 && !command.hasTransaction();
    if ((clears || command.getClaim().getFenceOnly())
        && partition.gate().image().get().featureLevel() >= FeatureLevel.SAFE_DEFAULTS) {
      OffsetCommand.Builder timed = command.toBuilder();
      partition.transactions().open().stream()
          .filter(PartitionTransaction::hasFirstOffset)
          .mapToLong(PartitionTransaction::getStartUnixMs)
          .min()
          .ifPresent(
              clears
                  ? timed.getCommitBuilder()::setOpenSinceUnixMs
                  : timed.getClaimBuilder()::setOpenSinceUnixMs);
      return partition.committedOffsets().propose(timed.build());
    }
    if (!proposal.hasInitial() || !command.hasClaim()) {
      return partition.committedOffsets().propose(command);
    }
    return offset(partition, command, proposal.getInitial(), context)
        .thenComposeAsync(
            offset -> {
              OffsetCommand.Builder claim = command.toBuilder();
              claim.getClaimBuilder().setInitialOffset(offset);
              return partition.committedOffsets().propose(claim.build());
            },
            context.account());
  }

  private static CompletableFuture<Long> offset(
      Partition partition, OffsetCommand claim, Position initial, RequestContext context) {
    return switch (initial.getKind()) {
      case START_FROM_EARLIEST -> CompletableFuture.completedFuture(partition.logStartOffset());
      case START_FROM_OFFSET -> CompletableFuture.completedFuture(initial.getOffset());
      case START_FROM_LATEST, START_FROM_TIME ->
          context.compose(partition.end(), end -> search(partition, claim, initial, end, context));
      case START_FROM_UNSPECIFIED, UNRECOGNIZED ->
          throw FlotillaException.invalid("a claim must say where to begin");
    };
  }

  /** Reads old batches, which may be slow or corrupt, only if there is no committed offset. */
  private static CompletableFuture<Long> search(
      Partition partition,
      OffsetCommand claim,
      Position initial,
      long end,
      RequestContext context) {
    OffsetState committed = partition.committedOffsets().get(claim.getGroup());
    if (committed != null && committed.getGeneration() >= claim.getBornGeneration()) {
      return CompletableFuture.completedFuture(committed.getOffset());
    }
    if (initial.getKind() == StartFrom.START_FROM_LATEST) {
      long stable = partition.bounds().stable(); // Or it would get a part of an open transaction.
      return context
          .lookups(partition)
          .endAt(initial.getTimeUnixMs(), end)
          .thenApply(then -> Math.min(then, stable));
    }
    return context
        .lookups(partition)
        .firstAtOrAfter(initial.getTimeUnixMs(), context)
        .thenApply(hit -> hit.map(TimeHit::offset).orElse(end));
  }

  /** Handles a read request from another node. */
  public CompletableFuture<ReadOffsetsResponse> read(
      ReadOffsetsRequest request, RequestContext context) {
    return context.toPartitions(request.getPartitionIdsCount(), () -> readEach(request, context));
  }

  private CompletableFuture<ReadOffsetsResponse> readEach(
      ReadOffsetsRequest request, RequestContext context) {
    List<CompletableFuture<OffsetSnapshot>> snapshots = new ArrayList<>();
    for (long id : request.getPartitionIdsList()) {
      CompletableFuture<OffsetSnapshot> snapshot;
      try {
        snapshot = read(router.led(id), request, context);
      } catch (FlotillaException e) {
        snapshot = CompletableFuture.failedFuture(e);
      }
      snapshots.add(snapshot.exceptionally(LeaderOffsetCalls::unreadable));
    }
    return PeerCalls.all(snapshots)
        .thenApply(all -> ReadOffsetsResponse.newBuilder().addAllCommittedOffsets(all).build());
  }

  static OffsetSnapshot unreadable(Throwable fault) {
    return OffsetSnapshot.newBuilder()
        .setFailure(StatusMapper.toFailure(StatusMapper.rejection(fault)))
        .build();
  }

  CompletableFuture<OffsetSnapshot> read(
      Partition partition, ReadOffsetsRequest request, RequestContext context) {
    if (request.getReader() != 0) {
      return new ResumeCalls(router).here(partition, request, context);
    }
    // "No offset" would make a consumer skip events. A standby shows its offsets to operators.
    FlotillaException restoring =
        request.getLinearizable() ? partition.gate().ofWrite() : partition.gate().ofRead();
    if (restoring != null) {
      return CompletableFuture.failedFuture(restoring);
    }
    CompletableFuture<Long> end =
        request.getLinearizable()
            ? confirmedEnd(partition, request)
            : CompletableFuture.completedFuture(partition.bounds().end());
    return context.compute(
        end,
        at ->
            request.getOrderedWorkGroups()
                ? orderedWorkGroups(partition)
                : request.getOpenProducers()
                    ? openProducers(partition)
                    : snapshot(partition, request, at));
  }

  /** "No offset" always gets a confirmation of its own. */
  private static CompletableFuture<Long> confirmedEnd(
      Partition partition, ReadOffsetsRequest request) {
    OffsetState row =
        request.getRecent() ? partition.committedOffsets().get(request.getGroup()) : null;
    return row != null && row.getGeneration() >= request.getBornGeneration()
        ? partition.recentEnd()
        : partition.end();
  }

  private static OffsetSnapshot openProducers(Partition partition) {
    OffsetSnapshot.Builder snapshot = OffsetSnapshot.newBuilder();
    for (PartitionTransaction row : partition.transactions().open()) {
      var batches = row.getSequences().getBatchesList();
      snapshot
          .addOpenProducersBuilder()
          .setId(row.getPermit().getProducer().getId())
          .setEpoch(row.getPermit().getProducer().getEpoch())
          .setLastSequence(
              batches.isEmpty() ? -1 : batches.get(batches.size() - 1).getLastSequence())
          .setLastWriteUnixMs(
              Math.max(row.getStartUnixMs(), row.getSequences().getLastAppendTimeUnixMs()))
          .setFirstOffset(row.hasFirstOffset() ? row.getFirstOffset() : -1);
    }
    return snapshot.build();
  }

  private static OffsetSnapshot orderedWorkGroups(Partition partition) {
    OffsetSnapshot.Builder snapshot = OffsetSnapshot.newBuilder();
    for (Map.Entry<String, OffsetState> one : partition.committedOffsets().all().entrySet()) {
      OffsetState row = one.getValue();
      if (row.hasWork() && !row.getWork().getUnordered() && !row.getNoOffset()) {
        snapshot.putOrderedWorkGroups(one.getKey(), row.getGeneration());
      }
    }
    return snapshot.build();
  }

  private OffsetSnapshot snapshot(Partition partition, ReadOffsetsRequest request, long end) {
    OffsetSnapshot.Builder snapshot =
        OffsetSnapshot.newBuilder()
            .setLogStartOffset(partition.logStartOffset())
            .setEndOffset(end)
            .setAbortedAtEnd(Math.max(0, end - partition.committedOffsets().lagEnd()))
            .setHeldAtEnd(Math.max(0, end - partition.bounds().stable()))
            .setGeneration(
                request.getLinearizable()
                    ? partition.committedOffsets().generation(request.getGroup())
                    : 0)
            .setPending(partition.committedOffsets().isPending(request.getGroup()))
            .setNowUnixMs(router.clock().unixMs());
    if (snapshot.getPending() && request.getRequireStable()) {
      throw partition.committedOffsets().pending(request.getGroup());
    }
    OffsetState committed = partition.committedOffsets().get(request.getGroup());
    if (committed != null && committed.getGeneration() >= request.getBornGeneration()) {
      if (request.getLinearizable()) {
        snapshot.setCommittedOffset(committed.toByteString());
      } else {
        OffsetState.Builder brief = committed.toBuilder().clearKafka();
        if (committed.getKafka().getLeaderEpoch() == GroupLag.EARLIEST) {
          brief.getKafkaBuilder().setLeaderEpoch(GroupLag.EARLIEST);
        }
        snapshot.setCommittedOffset(brief.build().toByteString());
        waiting(partition, request.getGroup(), committed, snapshot);
      }
    } else if (request.getDiscovered()) {
      snapshot.setCleared(
          request.getLinearizable()
              && partition
                  .committedOffsets()
                  .isCleared(request.getGroup(), request.getBornGeneration()));
      if (snapshot.getCleared() || partition.cachedState().hasTransactions()) {
        snapshot.setClaimedUnixMs(
            partition.committedOffsets().unixMs(request.getGroup(), request.getBornGeneration()));
      }
      waiting(partition, request.getGroup(), OffsetState.getDefaultInstance(), snapshot);
    }
    if (!request.getLinearizable()) {
      holder(partition, request.getGroup(), committed, snapshot).ifPresent(snapshot::setHeldBy);
    }
    return snapshot.build();
  }

  /** The oldest transaction that has the group's next offset, or the next event that it needs. */
  private static Optional<TransactionHold> holder(
      Partition partition,
      String group,
      @Nullable OffsetState committed,
      OffsetSnapshot.Builder snapshot) {
    LogBounds bounds = partition.bounds();
    long next = snapshot.hasWaitingOffset() ? snapshot.getWaitingOffset() : bounds.start();
    // A Kafka consumer with read_uncommitted passes open transactions.
    boolean passed =
        committed != null && committed.hasKafka() && committed.getOffset() > bounds.stable();
    boolean atStable = bounds.stable() < bounds.end() && next >= bounds.stable() && !passed;
    if (!atStable && !snapshot.getPending()) {
      return Optional.empty();
    }
    List<TransactionHold> holds = new ArrayList<>();
    for (PartitionTransaction row : partition.transactions().open()) {
      TransactionHold.Builder hold =
          TransactionHold.newBuilder()
              .setTransactionalId(row.getPermit().getName())
              .setAgeMs(Math.max(0, snapshot.getNowUnixMs() - row.getStartUnixMs()));
      if (atStable && row.hasFirstOffset() && row.getFirstOffset() == bounds.stable()) {
        holds.add(hold.setFirstOffset(row.getFirstOffset()).build());
      } else if (snapshot.getPending() && row.getGroupsList().contains(group)) {
        holds.add(hold.build());
      }
    }
    return holds.stream().max(Comparator.comparingLong(TransactionHold::getAgeMs));
  }

  /**
   * If the event cannot be read, the call does not fail. The lag is then reported in offsets only.
   */
  private static void waiting(
      Partition partition, String group, OffsetState row, OffsetSnapshot.Builder snapshot) {
    long offset = row.getOffset();
    try {
      if (row.hasWork()) {
        snapshot.setOldestOpenUnixMs(partition.committedOffsets().waitingFrom(offset).appendMs());
      }
      Waiting waiting = partition.committedOffsets().waitingFor(group, row);
      snapshot
          .setWaitingOffset(Math.min(waiting.offset(), snapshot.getEndOffset()))
          .setOldestUnprocessedUnixMs(waiting.appendMs());
    } catch (FlotillaException e) {
      LOG.warn("could not read the age of offset {} of partition {}", offset, partition.id(), e);
    }
  }
}
