package io.flotilla.node.broker.group;

import com.google.common.collect.Lists;
import io.flotilla.node.broker.group.KafkaGroupApi.Offset;
import io.flotilla.node.broker.group.OffsetRouting.OffsetUpdate;
import io.flotilla.node.broker.request.Caller;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.router.Router;
import io.flotilla.proto.internal.v1.KafkaCallRequest;
import io.flotilla.proto.internal.v1.KafkaCallResponse;
import io.flotilla.proto.internal.v1.KafkaOffsets;
import io.flotilla.proto.internal.v1.OffsetSnapshot;
import io.flotilla.proto.internal.v1.ReadOffsetsRequest;
import io.flotilla.proto.state.v1.ClaimOffset;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads committed offsets for Kafka clients. Thread-safe; non-blocking. */
record KafkaFetches(Router router, KafkaCalls calls, OffsetRouting offsets) {
  /**
   * Claims the partitions first, so that no commit of an earlier owner can arrive afterwards. Fails
   * as a whole if an offset cannot be read: "no offset" would make the consumer skip events.
   */
  CompletableFuture<List<Offset>> fetch(
      String group, List<Offset> wanted, boolean forward, RequestContext context) {
    calls.leader(group, forward);
    return OffsetParts.find(router, wanted, Operation.OPERATION_DESCRIBE, context)
        .thenCompose(
            parts -> {
              List<PartitionId> claimed = claimable(group, parts, context.caller());
              KafkaCallRequest.Builder request = KafkaCallRequest.newBuilder().setGroup(group);
              request
                  .getFetchBuilder()
                  .addAllPartitionIds(Lists.transform(claimed, PartitionId::toLong));
              return calls
                  .call(request, forward, context)
                  .thenCompose(
                      known ->
                          claim(group, claimed, known, context)
                              .thenCompose(done -> read(group, known, parts, context)));
            });
  }

  /** A caller that could not commit there is no member, and changes nothing. */
  private static List<PartitionId> claimable(String group, OffsetParts parts, Caller caller) {
    Set<Integer> readable =
        parts.topics.values().stream()
            .filter(
                topic ->
                    caller.may(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic.name()))
            .map(TopicInfo::topicId)
            .collect(Collectors.toSet());
    return caller.may(Operation.OPERATION_READ, Resource.RESOURCE_GROUP, group)
        ? parts.ids().stream().filter(id -> readable.contains(id.topicId())).toList()
        : List.of();
  }

  private CompletableFuture<Void> claim(
      String group, List<PartitionId> ids, KafkaCallResponse known, RequestContext context) {
    List<OffsetUpdate> claims = new ArrayList<>();
    for (int i = 0; i < known.getGenerationsCount(); i++) {
      if (known.getGenerations(i) > 0) {
        var fence = ClaimOffset.newBuilder().setFenceOnly(true);
        claims.add(
            new OffsetUpdate(
                ids.get(i), OffsetParts.command(group, known, i).setClaim(fence).build(), null));
      }
    }
    return OffsetParts.inSteps(
        claims,
        context,
        some ->
            offsets
                .updateAll(some, context.asking(OffsetParts.ANSWER_MAX))
                .thenAccept(
                    results ->
                        some.forEach(
                            one -> requireAnswer(OffsetParts.failure(results.get(one.id()))))));
  }

  /** After any other error no earlier owner can commit either. */
  private static void requireAnswer(@Nullable FlotillaException why) {
    if (why != null
        && (OffsetParts.passes(why) || why.reason() == ErrorReason.ERROR_REASON_INTERNAL)) {
      throw OffsetParts.passing(why);
    }
  }

  /** All committed offsets in the topics that the caller may describe. */
  CompletableFuture<List<Offset>> fetchAll(String group, boolean forward, RequestContext context) {
    KafkaCallRequest.Builder request =
        KafkaCallRequest.newBuilder().setGroup(group).setFetch(KafkaOffsets.getDefaultInstance());
    return calls
        .call(request, forward, context)
        .thenCompose(
            known -> {
              int newest = known.getTopicIdsList().stream().reduce(0, Math::max);
              return router
                  .topics()
                  .showing(
                      image -> known.getListsAllTopics() && newest < image.nextTopicId(),
                      context.account())
                  .thenCompose(
                      image -> read(group, known, candidates(known, image, context), context));
            })
        .thenApply(
            all ->
                all.stream().filter(one -> one.state() != null || one.failure() != null).toList());
  }

  private static OffsetParts candidates(
      KafkaCallResponse known, MetadataImage image, RequestContext context) {
    OffsetParts parts = new OffsetParts(new ArrayList<>());
    Stream<TopicInfo> topics =
        known.getListsAllTopics()
            ? known.getTopicIdsList().stream().map(image.topicsById()::get).filter(Objects::nonNull)
            : image.topics().values().stream().filter(KafkaFetches::isVisible);
    for (TopicInfo topic : topics.toList()) {
      if (context
          .caller()
          .may(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_TOPIC, topic.name())) {
        context.account().reserve(topic.partitionCount() * 128L);
        parts.topics.put(topic.name(), topic);
        IntStream.range(0, topic.partitionCount())
            .forEach(i -> parts.wanted.add(new Offset(topic.name(), i, null, null)));
      }
    }
    return parts;
  }

  /**
   * A topic that a restore still fills must not fail the list of every group. Only tools ask for
   * all offsets; a consumer names its partitions.
   */
  private static boolean isVisible(TopicInfo topic) {
    return !topic.isRestoring() || topic.restoring().getReadable();
  }

  private CompletableFuture<List<Offset>> read(
      String group, KafkaCallResponse known, OffsetParts parts, RequestContext context) {
    ReadOffsetsRequest request =
        ReadOffsetsRequest.newBuilder()
            .setGroup(group)
            .setBornGeneration(known.getBornGeneration())
            .setLinearizable(true)
            .build();
    return OffsetParts.inSteps(
            parts.ids(),
            context,
            some ->
                offsets
                    .read(request, some, context.asking(OffsetParts.ANSWER_MAX))
                    .thenAccept(
                        snapshots ->
                            some.forEach(id -> take(id, snapshots.get(id), parts, context))))
        .thenApply(done -> parts.results());
  }

  private static void take(
      PartitionId id,
      @Nullable OffsetSnapshot snapshot,
      OffsetParts parts,
      RequestContext context) {
    if (snapshot == null) {
      throw OffsetParts.passing(FlotillaException.notLeader("the partition did not answer", null));
    }
    if (snapshot.hasFailure()
        && snapshot.getFailure().getReason() != ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND) {
      throw OffsetParts.passing(StatusMapper.fromFailure(snapshot.getFailure()));
    }
    if (snapshot.getPending()) {
      parts.failures.put(
          id,
          new FlotillaException(
              ErrorReason.ERROR_REASON_TRANSACTION_PENDING, "a transaction has a pending offset"));
    }
    if (!snapshot.getCommittedOffset().isEmpty()) {
      context.account().reserve(3L * snapshot.getSerializedSize());
      parts.found.put(id, GroupLag.state(snapshot));
    }
  }
}
