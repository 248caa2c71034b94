package io.flotilla.node.broker.kafka.group;

import com.google.common.collect.Lists;
import io.flotilla.node.broker.group.OffsetRouting;
import io.flotilla.node.broker.group.OffsetRouting.OffsetUpdate;
import io.flotilla.node.broker.group.ResumeCalls;
import io.flotilla.node.broker.kafka.group.KafkaGroupApi.Offset;
import io.flotilla.node.broker.request.Caller;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FeatureLevel;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.KafkaRefusal;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.router.Router;
import io.flotilla.proto.internal.v1.KafkaCallRequest;
import io.flotilla.proto.internal.v1.KafkaCallResponse;
import io.flotilla.proto.internal.v1.KafkaOffsets;
import io.flotilla.proto.internal.v1.OffsetSnapshot;
import io.flotilla.proto.internal.v1.ReadOffsetsRequest;
import io.flotilla.proto.state.v1.ClaimOffset;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.ResumePoint;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads committed offsets for Kafka clients. Thread-safe; non-blocking. */
record KafkaFetches(Router router, KafkaCalls calls, OffsetRouting offsets) {
  /**
   * Returns only offsets that were read after their partition's claim, so that no commit of an
   * earlier owner can arrive afterwards. Fails as a whole if an offset cannot be read: Java's admin
   * client drops a partition with an error, and "no offset" would make a consumer skip events.
   */
  CompletableFuture<List<Offset>> fetch(
      String group,
      List<Offset> wanted,
      boolean stable,
      boolean forward,
      KafkaGroupApi.Asker asker,
      RequestContext context) {
    calls.leader(group, forward);
    return OffsetParts.find(router, wanted, Operation.OPERATION_DESCRIBE, context)
        .thenCompose(parts -> {
          List<PartitionId> claimed = claimable(group, parts, context.caller());
          KafkaCallRequest.Builder request = KafkaCallRequest.newBuilder().setGroup(group);
          request
              .getFetchBuilder()
              .setClientId(KafkaMembers.label(asker.clientId()))
              .addAllPartitionIds(Lists.transform(claimed, PartitionId::toLong));
          return calls
              .call(request, forward, context)
              .thenCompose(known -> {
                KafkaStarts starts = new KafkaStarts(known, stable);
                List<PartitionId> ids = mayHaveOffsets(known, starts, parts);
                if (ids.stream().anyMatch(id -> router.outages().ms(id) > 0)) {
                  throw OffsetParts.offline();
                }
                boolean ofMember = asker.member() || known.getFromMember();
                return read(request(group, known, stable), ids, parts, starts, context)
                    .thenCompose(stored -> claim(group, claimed, known, stored, context))
                    .thenCompose(changed ->
                        read(request(group, known, true), changed, parts, starts, context))
                    .thenCompose(read ->
                        resume(
                            group, ofMember ? claimed : List.of(), known, starts, asker, context));
              })
              .thenApply(done -> parts.results());
        });
  }

  /**
   * A group records a topic before its first commit there. Monitors ask each group for all topics,
   * and the coordinator's answer settles most of them. A restore may still add offsets.
   */
  private static List<PartitionId> mayHaveOffsets(
      KafkaCallResponse known, KafkaStarts starts, OffsetParts parts) {
    Set<Integer> topicIds = new HashSet<>(known.getTopicIdsList());
    topicIds.addAll(starts.topicIds());
    parts.topics.values().stream()
        .filter(topic -> !known.getListsAllTopics() || topic.isRestoring())
        .forEach(topic -> topicIds.add(topic.topicId()));
    return parts.ids().stream().filter(id -> topicIds.contains(id.topicId())).toList();
  }

  /** A caller that could not commit there is no member, and changes nothing. */
  private static List<PartitionId> claimable(String group, OffsetParts parts, Caller caller) {
    Set<Integer> readable =
        parts.topics.values().stream()
            .filter(topic -> caller.mayReadTopic(topic.name()))
            .map(TopicInfo::topicId)
            .collect(Collectors.toSet());
    return caller.may(Operation.OPERATION_READ, Resource.RESOURCE_GROUP, group)
        ? parts.ids().stream().filter(id -> readable.contains(id.topicId())).toList()
        : List.of();
  }

  /** Claims the partitions that have stored a lower generation, and returns them. */
  private CompletableFuture<List<PartitionId>> claim(
      String group,
      List<PartitionId> ids,
      KafkaCallResponse known,
      Map<PartitionId, Long> stored,
      RequestContext context) {
    Set<Integer> recorded = new HashSet<>(known.getTopicIdsList());
    List<OffsetUpdate> claims = new ArrayList<>();
    for (int i = 0; i < known.getGenerationsCount(); i++) {
      if (recorded.contains(ids.get(i).topicId())
          && known.getGenerations(i) > stored.getOrDefault(ids.get(i), 0L)) {
        var fence = ClaimOffset.newBuilder().setFenceOnly(true);
        claims.add(
            new OffsetUpdate(
                ids.get(i), OffsetParts.command(group, known, i).setClaim(fence).build(), null));
      }
    }
    return update(claims, KafkaFetches::requireAnswer, context)
        .thenApply(done -> Lists.transform(claims, OffsetUpdate::id));
  }

  /**
   * Tells the partitions that the client will ask for "latest". A monitor must see the true end. So
   * only a request with a member's connection or client id does.
   */
  private CompletableFuture<Void> resume(
      String group,
      List<PartitionId> ids,
      KafkaCallResponse known,
      KafkaStarts starts,
      KafkaGroupApi.Asker asker,
      RequestContext context) {
    if (ids.isEmpty() || router.image().featureLevel() < FeatureLevel.SAFE_DEFAULTS) {
      return CompletableFuture.completedFuture(null);
    }
    long reader = ResumeCalls.reader(context.caller().owner(), asker.clientId());
    List<OffsetUpdate> points = new ArrayList<>();
    for (int i = 0; i < known.getGenerationsCount(); i++) {
      long endMs = starts.resumeMs(ids.get(i));
      if (endMs != 0 && known.getGenerations(i) != 0) {
        var point = ResumePoint.newBuilder().setReader(reader).setEndUnixMs(endMs);
        point.setSetUnixMs(router.clock().unixMs());
        points.add(
            new OffsetUpdate(
                ids.get(i), OffsetParts.command(group, known, i).setResume(point).build(), null));
      }
    }
    return update(points, KafkaFetches::requirePoint, context);
  }

  private CompletableFuture<Void> update(
      List<OffsetUpdate> all, Consumer<FlotillaException> onFailure, RequestContext context) {
    return OffsetParts.inSteps(
        all,
        context,
        some ->
            offsets
                .updateAll(some, context.asking(OffsetParts.ANSWER_MAX))
                .thenAccept(results ->
                    some.stream()
                        .map(one -> OffsetParts.failure(results.get(one.id())))
                        .filter(Objects::nonNull)
                        .forEach(onFailure)));
  }

  /** Without its point the member would skip events, so it has to ask again. */
  private static void requirePoint(FlotillaException why) {
    throw KafkaRefusal.COORDINATOR_LOAD_IN_PROGRESS.because(String.valueOf(why.getMessage()));
  }

  /** After any other error no earlier owner can commit either. */
  private static void requireAnswer(FlotillaException why) {
    if (OffsetParts.isRetriable(why) || why.reason() == ErrorReason.ERROR_REASON_INTERNAL) {
      throw OffsetParts.asRetriable(why);
    }
  }

  /** All committed offsets in the topics that the caller may describe. */
  CompletableFuture<List<Offset>> fetchAll(
      String group, boolean stable, boolean forward, RequestContext context) {
    KafkaCallRequest.Builder request =
        KafkaCallRequest.newBuilder().setGroup(group).setFetch(KafkaOffsets.getDefaultInstance());
    return calls
        .call(request, forward, context)
        .thenCompose(known -> {
          int newest = known.getTopicIdsList().stream().reduce(0, Math::max);
          return router
              .topics()
              .showing(
                  image -> known.getListsAllTopics() && newest < image.nextTopicId(),
                  context.account())
              .thenCompose(image ->
                  readOnline(
                      request(group, known, stable), candidates(known, image, context), context));
        })
        .thenApply(all ->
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
      if (context.caller().maySeeTopic(topic.name())) {
        context.account().reserve(topic.partitionCount() * 128L);
        parts.topics.put(topic.name(), topic);
        IntStream.range(0, topic.partitionCount())
            .forEach(
                i -> parts.wanted.add(new Offset(topic.name(), topic.topicId(), i, null, null)));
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

  /** In a list of all offsets, an offline partition has its own error. */
  private CompletableFuture<List<Offset>> readOnline(
      ReadOffsetsRequest request, OffsetParts parts, RequestContext context) {
    Map<Boolean, List<PartitionId>> byOutage =
        parts.ids().stream().collect(Collectors.partitioningBy(id -> router.outages().ms(id) > 0));
    byOutage
        .getOrDefault(true, List.of())
        .forEach(id ->
            parts.failures.put(id, KafkaRefusal.LEADER_NOT_AVAILABLE.because("it is offline")));
    return read(request, byOutage.getOrDefault(false, List.of()), parts, KafkaStarts.NONE, context)
        .thenApply(done -> parts.results());
  }

  private static ReadOffsetsRequest request(String group, KafkaCallResponse known, boolean stable) {
    return ReadOffsetsRequest.newBuilder()
        .setGroup(group)
        .setBornGeneration(known.getBornGeneration())
        .setLinearizable(true)
        .setRecent(!stable)
        .setDiscovered(known.getTopicsCount() > 0 && (stable || known.getGenerationsCount() > 0))
        .build();
  }

  /** Puts the offsets into the parts. Returns the generations that the partitions have stored. */
  private CompletableFuture<Map<PartitionId, Long>> read(
      ReadOffsetsRequest request,
      List<PartitionId> ids,
      OffsetParts parts,
      KafkaStarts starts,
      RequestContext context) {
    Map<PartitionId, Long> stored = new ConcurrentHashMap<>();
    return OffsetParts.inSteps(
            ids,
            context,
            some ->
                offsets
                    .read(request, some, context.asking(OffsetParts.ANSWER_MAX))
                    .thenAccept(snapshots ->
                        some.forEach(id ->
                            stored.put(id, take(id, snapshots.get(id), parts, starts, context)))))
        .thenApply(done -> stored);
  }

  private static long take(
      PartitionId id,
      @Nullable OffsetSnapshot snapshot,
      OffsetParts parts,
      KafkaStarts starts,
      RequestContext context) {
    if (snapshot == null) {
      throw OffsetParts.asRetriable(
          FlotillaException.notLeader("the partition did not answer", null));
    }
    if (snapshot.hasFailure()
        && snapshot.getFailure().getReason() != ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND) {
      throw OffsetParts.asRetriable(StatusMapper.fromFailure(snapshot.getFailure()));
    }
    parts.failures.remove(id);
    parts.found.remove(id);
    if (snapshot.getPending()) {
      parts.failures.put(
          id,
          new FlotillaException(
              ErrorReason.ERROR_REASON_TRANSACTION_PENDING, "a transaction has a pending offset"));
    }
    OffsetState offset = snapshot.hasFailure() ? null : starts.offset(id, snapshot);
    if (offset != null) {
      context.account().reserve(3L * snapshot.getSerializedSize());
      parts.found.put(id, offset);
    }
    return snapshot.getGeneration();
  }
}
