package io.flotilla.node.broker.group;

import io.flotilla.node.broker.group.KafkaGroupApi.Offset;
import io.flotilla.node.broker.group.OffsetRouting.OffsetUpdate;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.KafkaRefusal;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.router.Router;
import io.flotilla.proto.internal.v1.KafkaCallRequest;
import io.flotilla.proto.internal.v1.KafkaCallResponse;
import io.flotilla.proto.internal.v1.KafkaOffsets;
import io.flotilla.proto.state.v1.CommitOffset;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.OffsetCommand;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.RestoreGroup;
import io.flotilla.proto.types.v1.Operation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Commits offsets for Kafka clients. The coordinator checks the member and gives our generations;
 * the partitions store the offsets and fence by these. Thread-safe; non-blocking.
 */
record KafkaCommits(Router router, KafkaCalls calls, OffsetRouting offsets) {
  /** As Kafka's {@code offset.metadata.max.bytes}, which also counts characters. */
  private static final int METADATA_CHARS_MAX = 4_096;

  CompletableFuture<List<Offset>> commit(
      KafkaCallRequest sender, List<Offset> wanted, boolean forward, RequestContext context) {
    calls.leader(sender.getGroup(), forward);
    return OffsetParts.find(router, wanted, Operation.OPERATION_READ, context)
        .thenCompose(
            parts -> {
              Map<PartitionId, OffsetState> commits = new LinkedHashMap<>();
              for (Offset one : wanted) {
                PartitionId id = parts.id(one);
                OffsetState state = Objects.requireNonNull(one.state());
                if (id != null && state.getKafka().getMetadata().length() > METADATA_CHARS_MAX) {
                  parts.failures.put(
                      id,
                      KafkaRefusal.OFFSET_METADATA_TOO_LARGE.because(
                          "the limit is " + METADATA_CHARS_MAX));
                } else if (id != null) {
                  commits.put(id, state);
                }
              }
              commits.keySet().removeAll(parts.failures.keySet());
              var commit =
                  new Commit(
                      sender,
                      commits,
                      parts,
                      forward,
                      false,
                      context.asking(OffsetParts.ANSWER_MAX));
              return attempt(commit, List.copyOf(commits.keySet()), true)
                  .thenApply(done -> parts.results());
            });
  }

  /** Unless {@code rewinds} is set, the partitions ignore offsets below their committed ones. */
  private record Commit(
      KafkaCallRequest sender,
      Map<PartitionId, OffsetState> states,
      OffsetParts parts,
      boolean forward,
      boolean rewinds,
      RequestContext context) {}

  /**
   * The generation may rise between the check and the write. A fenced commit is checked once more:
   * then it has the new generation, or the coordinator tells why it has none.
   */
  private CompletableFuture<Void> attempt(Commit commit, List<PartitionId> ids, boolean first) {
    if (ids.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    KafkaCallRequest.Builder request = commit.sender.toBuilder();
    KafkaOffsets.Builder check = request.getCommitBuilder();
    ids.forEach(id -> check.addPartitionIds(id.toLong()));
    Set<Integer> topicIds = ids.stream().map(PartitionId::topicId).collect(Collectors.toSet());
    for (TopicInfo topic : commit.parts.topics.values()) {
      if (topicIds.contains(topic.topicId())) {
        check
            .addTopicsBuilder()
            .setTopicId(topic.topicId())
            .setName(topic.name())
            .setPartitions(topic.partitionCount());
      }
    }
    Map<PartitionId, RestoreGroup> fenced = new ConcurrentHashMap<>();
    Set<PartitionId> lower = ConcurrentHashMap.newKeySet();
    return calls
        .call(request, commit.forward, commit.context)
        .thenCompose(
            permit ->
                OffsetParts.inSteps(
                    updates(commit, ids, permit),
                    commit.context,
                    some -> write(commit, some, fenced, lower)))
        .thenCompose(
            done ->
                first && !fenced.isEmpty()
                    ? report(commit, fenced)
                        .thenCompose(told -> attempt(commit, List.copyOf(fenced.keySet()), false))
                    : CompletableFuture.completedFuture(null))
        .thenCompose(done -> rewind(commit, List.copyOf(lower)));
  }

  /**
   * A lower offset may come late from a former coordinator, and must not undo the commits of the
   * next one. So it is written only after a majority has confirmed the coordinator, as for a fetch.
   */
  private CompletableFuture<Void> rewind(Commit commit, List<PartitionId> ids) {
    if (ids.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    var confirm =
        KafkaCallRequest.newBuilder()
            .setGroup(commit.sender.getGroup())
            .setFetch(KafkaOffsets.getDefaultInstance());
    var again =
        new Commit(
            commit.sender, commit.states, commit.parts, commit.forward, true, commit.context);
    return calls
        .call(confirm, commit.forward, commit.context)
        .thenCompose(leads -> attempt(again, ids, true));
  }

  private static List<OffsetUpdate> updates(
      Commit commit, List<PartitionId> ids, KafkaCallResponse permit) {
    List<OffsetUpdate> updates = new ArrayList<>();
    for (int i = 0; i < ids.size(); i++) {
      PartitionId id = ids.get(i);
      OffsetState state = Objects.requireNonNull(commit.states.get(id));
      OffsetCommand.Builder command = OffsetParts.command(commit.sender.getGroup(), permit, i);
      command
          .getCommitBuilder()
          .setOffset(state.getOffset())
          .setKafka(state.getKafka())
          .setForwardOnly(!commit.rewinds)
          .setOrder(permit.getOrder());
      if (command.getGeneration() == 0) {
        commit.parts.failures.put(
            id, KafkaRefusal.STALE_MEMBER_EPOCH.because("another member has the partition"));
      } else {
        updates.add(new OffsetUpdate(id, command.build(), null));
      }
    }
    return updates;
  }

  private CompletableFuture<Void> write(
      Commit commit,
      List<OffsetUpdate> updates,
      Map<PartitionId, RestoreGroup> fenced,
      Set<PartitionId> lower) {
    return offsets
        .updateAll(updates, commit.context)
        .thenAccept(
            results -> {
              for (OffsetUpdate update : updates) {
                FlotillaException why = OffsetParts.failure(results.get(update.id()));
                if (why == null) {
                  commit.parts.failures.remove(update.id());
                  if (wasTooLow(update, Objects.requireNonNull(results.get(update.id())))) {
                    lower.add(update.id());
                  }
                } else if (why.metadata().containsKey("generation")) {
                  fenced.put(update.id(), report(update, why));
                  commit.parts.failures.put(
                      update.id(),
                      KafkaRefusal.REBALANCE_IN_PROGRESS.because("" + why.getMessage()));
                } else {
                  commit.parts.failures.put(update.id(), OffsetParts.passing(why));
                }
              }
            });
  }

  private static boolean wasTooLow(OffsetUpdate update, OffsetRouting.Result result) {
    CommitOffset sent = update.command().getCommit();
    OffsetState stored = Objects.requireNonNull(result.outcome()).getCommittedOffset();
    boolean superseded =
        stored.getOrder().getCommitterId() == sent.getOrder().getCommitterId()
            && stored.getOrder().getSequence() >= sent.getOrder().getSequence();
    return sent.getForwardOnly() && sent.getOffset() < stored.getOffset() && !superseded;
  }

  private static RestoreGroup report(OffsetUpdate update, FlotillaException fenced) {
    RestoreGroup.Builder report = RestoreGroup.newBuilder().setSkipIfBehind(true);
    report.setGeneration(Long.parseLong(fenced.metadata().getOrDefault("generation", "0")));
    report
        .getFencedClaimBuilder()
        .setTopicId(update.id().topicId())
        .setPartition(update.id().partition())
        .setGeneration(update.command().getGeneration());
    return report.build();
  }

  /** Lets a coordinator from an older snapshot notice that it has lost generations. */
  private CompletableFuture<?> report(Commit commit, Map<PartitionId, RestoreGroup> fenced) {
    RestoreGroup highest =
        Collections.max(fenced.values(), Comparator.comparingLong(RestoreGroup::getGeneration));
    var command = ConsumerGroupCommand.newBuilder().setGroup(commit.sender.getGroup());
    return calls.groups().propose(command.setRestore(highest).build(), commit.context);
  }
}
