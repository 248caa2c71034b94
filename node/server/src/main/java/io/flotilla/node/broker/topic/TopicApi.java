package io.flotilla.node.broker.topic;

import com.google.common.collect.Comparators;
import io.flotilla.node.broker.access.Admission;
import io.flotilla.node.broker.group.OrderedWork;
import io.flotilla.node.broker.request.Caller;
import io.flotilla.node.broker.request.PageToken;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.stream.ResponseStream;
import io.flotilla.node.broker.verify.VerifyCall;
import io.flotilla.node.controller.Controller;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.SettingRules;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FeatureLevel;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.TopicName;
import io.flotilla.node.partition.PartitionSender;
import io.flotilla.node.router.ImageWait;
import io.flotilla.node.router.Router;
import io.flotilla.proto.state.v1.AlterTopic;
import io.flotilla.proto.state.v1.PreferLeader;
import io.flotilla.proto.v1.AlterTopicRequest;
import io.flotilla.proto.v1.AlterTopicResponse;
import io.flotilla.proto.v1.CreateTopicRequest;
import io.flotilla.proto.v1.CreateTopicResponse;
import io.flotilla.proto.v1.CreateTopicsRequest;
import io.flotilla.proto.v1.CreateTopicsResponse;
import io.flotilla.proto.v1.DeleteTopicRequest;
import io.flotilla.proto.v1.DeleteTopicResponse;
import io.flotilla.proto.v1.DeleteTopicsRequest;
import io.flotilla.proto.v1.DeleteTopicsResponse;
import io.flotilla.proto.v1.DescribeTopicRequest;
import io.flotilla.proto.v1.DescribeTopicResponse;
import io.flotilla.proto.v1.ListTopicsRequest;
import io.flotilla.proto.v1.ListTopicsResponse;
import io.flotilla.proto.v1.MoveLeaderRequest;
import io.flotilla.proto.v1.MoveLeaderResponse;
import io.flotilla.proto.v1.Topic;
import io.flotilla.proto.v1.TrimPartitionRequest;
import io.flotilla.proto.v1.TrimPartitionResponse;
import io.flotilla.proto.v1.VerifyPartitionRequest;
import io.flotilla.proto.v1.VerifyPartitionResponse;
import io.flotilla.task.Slots;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Manages topics. Reads are served from this node's copy of the metadata. Changes run on the
 * metadata leader. They return when this node's copy shows them, so the caller reads its own
 * writes. Thread-safe.
 */
public final class TopicApi {

  private static final Duration LEADS_WAIT_MAX = Duration.ofSeconds(10);

  private final PageToken pages;
  private final Router router;
  private final Controller controller;
  private final Slots verifications = VerifyCall.slots();
  private final MetadataLeaderCalls leader;
  private final ImageWait images;
  private final TopicCalls topics;
  private final TopicsOnDemand onDemand;
  private final ReplicaCollector collector;
  private final OrderedWork orderedWork;
  private final PartitionSender sender;

  public TopicApi(
      TopicCalls topics,
      TopicsOnDemand onDemand,
      PageToken pages,
      SelfDescription self,
      OrderedWork orderedWork,
      PartitionSender sender) {
    this.sender = sender;
    this.orderedWork = orderedWork;
    this.topics = topics;
    this.onDemand = onDemand;
    this.pages = pages;
    this.router = topics.router();
    this.controller = topics.controller();
    this.images = topics.images();
    this.leader = new MetadataLeaderCalls(router);
    this.collector = new ReplicaCollector(router, self);
  }

  public CompletableFuture<CreateTopicResponse> createTopic(
      Admission call, CreateTopicRequest request) {
    return call.serve(request, context -> topics.create(request, context));
  }

  public CompletableFuture<CreateTopicsResponse> createTopics(
      Admission call, CreateTopicsRequest request) {
    return call.serve(request, context -> topics.create(request, context));
  }

  public CompletableFuture<AlterTopicResponse> alterTopic(
      Admission call, AlterTopicRequest request) {
    return call.serve(
        request,
        context ->
            current(request.getTopic(), request.getTopicId(), 0, context)
                .thenCompose(topic -> alterInOrder(topic, request, context)));
  }

  /** The node that the caller asked checks, since only it knows which groups it may name. */
  private CompletableFuture<AlterTopicResponse> alterInOrder(
      TopicInfo topic, AlterTopicRequest request, RequestContext context) {
    boolean checks = request.getPartitions() > topic.partitionCount();
    AlterTopicRequest checked = request.toBuilder().setAllowReorder(checks).build();
    return checks && !request.getAllowReorder()
        ? orderedWork
            .requireNone(topic, context)
            .thenCompose(none -> alter(topic, checked, context))
        : alter(topic, checked, context);
  }

  CompletableFuture<AlterTopicResponse> alter(
      TopicInfo topic, AlterTopicRequest request, RequestContext context) {
    int topicId = topic.topicId();
    AlterTopicRequest exact =
        request.toBuilder()
            .setTopicId(topicId)
            .setSkipBackup(topics.backup().backups().runs())
            .build();
    AlterTopic change =
        AlterTopic.newBuilder()
            .setName(exact.getTopic())
            .setTopicId(topicId)
            .setSet(Descriptions.stored(exact.getSet()))
            .addAllReset(exact.getResetSettingsList())
            .setPartitions(exact.getPartitions())
            .setReplicationFactor(exact.getReplicationFactor())
            .build();
    var defaults = router.settings().topicDefaults();
    var after = defaults.toBuilder().mergeFrom(SettingRules.altered(topic.settings(), change));
    boolean atStake =
        !request.getSkipBackup()
            && !request.getValidateOnly()
            && BackupFirst.removesMore(topic.settingsOver(defaults), after.build());
    Supplier<CompletableFuture<AlterTopicResponse>> here =
        () ->
            guarded(topic, change, context)
                .thenCompose(
                    safe -> controller.alterTopic(safe, exact.getValidateOnly(), context.user()))
                .thenApply(done -> altered(topicId, change));
    CompletableFuture<AlterTopicResponse> altered =
        topics
            .backup()
            .run(atStake ? List.of(topic) : List.of(), context)
            .thenCompose(saved -> leader.run(context, here, stub -> stub.alterTopic(exact)));
    return request.getValidateOnly()
        ? altered
        : altered.thenCompose(reply ->
            images
                .until(image -> shows(image, topicId, change), context.left().dividedBy(2))
                .thenApply(shown -> reply));
  }

  /** The change, unless it would strand keys. Two changes at once are caught when they apply. */
  private CompletableFuture<AlterTopic> guarded(
      TopicInfo topic, AlterTopic change, RequestContext context) {
    boolean known = router.image().featureLevel() >= FeatureLevel.SAFE_DEFAULTS;
    if (!SettingRules.strandsKeys(topic, change)) {
      return CompletableFuture.completedFuture(change.toBuilder().setMayHaveEvents(known).build());
    }
    return collector
        .isEmpty(topic, context)
        .thenApply(empty -> {
          if (!empty) {
            throw SettingRules.strandedKeys(topic);
          }
          return change;
        });
  }

  /**
   * Finds a topic, in fresh metadata if the request has no id. A change then uses the id, so that a
   * retry after an unknown outcome cannot affect a recreated topic.
   */
  CompletableFuture<TopicInfo> current(
      String topic, long id, int partition, RequestContext context) {
    TopicName.check(topic);
    return id == 0
        ? router.topics().fresh(context.account()).thenApply(image -> image.existingTopic(topic, 0))
        : router.topics().find(topic, id, partition, context.account());
  }

  /** Whether the image shows the complete change, or the topic was deleted. */
  private static boolean shows(MetadataImage image, int topicId, AlterTopic change) {
    TopicInfo topic = image.topic(topicId);
    return topic == null
        || (SettingRules.altered(topic.settings(), change).equals(topic.settings())
            && topic.replicationFactor() == factor(topic, change)
            && topic.partitionCount() >= change.getPartitions()
            && (change.getPartitions() == 0 || Descriptions.led(image, topic)));
  }

  private static int factor(TopicInfo topic, AlterTopic change) {
    return change.getReplicationFactor() == 0
        ? topic.replicationFactor()
        : change.getReplicationFactor();
  }

  /** Describes the topic with the change applied, even if the local image does not show it yet. */
  private AlterTopicResponse altered(int topicId, AlterTopic change) {
    TopicInfo topic = router.image().topic(topicId);
    if (topic == null) {
      return AlterTopicResponse.newBuilder()
          .setTopic(Topic.newBuilder().setName(change.getName()).setTopicId(topicId))
          .build();
    }
    var own = SettingRules.altered(topic.settings(), change);
    var defaults = router.settings().topicDefaults();
    var inForce = defaults.toBuilder().mergeFrom(own).build();
    return AlterTopicResponse.newBuilder()
        .setTopic(
            Descriptions.brief(topic, defaults).toBuilder()
                .setPartitionCount(Math.max(topic.partitionCount(), change.getPartitions()))
                .setReplicationFactor(factor(topic, change))
                .setOwnSettings(Descriptions.settings(own))
                .setSettings(Descriptions.settings(inForce)))
        .build();
  }

  public CompletableFuture<TrimPartitionResponse> trimPartition(
      Admission call, TrimPartitionRequest request) {
    return call.serve(
        request, context -> new TrimCall(router, topics.backup(), request, context).run());
  }

  public CompletableFuture<MoveLeaderResponse> moveLeader(
      Admission call, MoveLeaderRequest request) {
    return call.serve(
        request,
        context ->
            current(request.getTopic(), request.getTopicId(), request.getPartition(), context)
                .thenCompose(topic -> move(topic, request, context)));
  }

  /**
   * Stores the preferred leader in the metadata, and the nodes' leader balancers transfer the
   * leadership. Waits until this node's metadata image shows the new leader. Idempotent.
   */
  private CompletableFuture<MoveLeaderResponse> move(
      TopicInfo topic, MoveLeaderRequest request, RequestContext context) {
    int topicId = topic.topicId();
    MoveLeaderRequest exact = request.toBuilder().setTopicId(topicId).build();
    PartitionId id = topic.partition(exact.getPartition());
    RaftGroupInfo now = router.image().group(id);
    if (now != null) {
      now.peerOn(exact.getNodeId()); // Throws if the node has no replica.
    }
    PreferLeader change =
        PreferLeader.newBuilder()
            .setTopic(exact.getTopic())
            .setTopicId(topicId)
            .setPartition(exact.getPartition())
            .setNodeId(exact.getNodeId())
            .build();
    CompletableFuture<MoveLeaderResponse> kept =
        leader.run(
            context,
            () ->
                controller
                    .preferLeader(change, exact.getValidateOnly(), context.user())
                    .thenApply(done -> moved(id, exact.getNodeId())),
            stub -> stub.moveLeader(exact));
    if (exact.getValidateOnly() || context.direct()) {
      return kept;
    }
    return kept.thenCompose(done -> leader.seen(context)) // The local image may be stale.
        .thenCompose(seen ->
            images.until(
                image -> leads(image, id, exact.getNodeId()),
                Comparators.min(context.left().dividedBy(2), LEADS_WAIT_MAX)))
        .thenApply(shown -> moved(id, exact.getNodeId()));
  }

  private MoveLeaderResponse moved(PartitionId id, int node) {
    MetadataImage image = router.image();
    MoveLeaderResponse.Builder response =
        MoveLeaderResponse.newBuilder().setLeads(leads(image, id, node));
    RaftGroupInfo group = image.group(id);
    if (group != null) {
      group.partitions().stream()
          .filter(each -> each.topicId() == id.topicId())
          .map(PartitionId::partition)
          .sorted()
          .forEach(response::addPartitions);
      response.setOtherPartitions(group.partitions().size() - response.getPartitionsCount());
    }
    return response.build();
  }

  private static boolean leads(MetadataImage image, PartitionId id, int node) {
    RaftGroupInfo group = image.group(id);
    return group != null && group.leaderNode() == node;
  }

  public CompletableFuture<ListTopicsResponse> listTopics(
      Admission call, ListTopicsRequest request) {
    return call.serve(
        request,
        context ->
            router
                .topics()
                .whole(context.account())
                .thenCompose(image -> list(image, request, context)));
  }

  private CompletableFuture<ListTopicsResponse> list(
      MetadataImage image, ListTopicsRequest request, RequestContext context) {
    ListTopicsResponse page = page(image, request, context.caller());
    return sizedIf(request.getIncludeSizes(), page.getTopicsList(), context)
        .thenApply(sized -> page.toBuilder().clearTopics().addAllTopics(sized).build());
  }

  /**
   * The next topics that the caller may describe. A token holds the last name of its page. So
   * creating or deleting topics between pages neither repeats nor hides other topics.
   */
  private ListTopicsResponse page(MetadataImage image, ListTopicsRequest request, Caller caller) {
    int size = PageToken.size(request.getPageSize());
    String prefix = request.getPrefix();
    String after = pages.name(request.getPageToken());
    // The smallest name that sorts after a given name is that name followed by a NUL.
    String from = after.isEmpty() ? prefix : Comparators.max(prefix, after + "\0");
    SortedMap<String, TopicInfo> rest = image.topics().tailMap(from);
    ListTopicsResponse.Builder page = ListTopicsResponse.newBuilder();
    for (TopicInfo topic : rest.values()) {
      if (!topic.name().startsWith(prefix)) {
        break;
      }
      if (!caller.maySeeTopic(topic.name())) {
        continue;
      }
      if (page.getTopicsCount() == size) {
        page.setNextPageToken(pages.behind(page.getTopics(size - 1).getName()));
        break;
      }
      page.addTopics(Descriptions.brief(topic, router.settings().topicDefaults()));
    }
    return page.build();
  }

  private CompletableFuture<List<Topic>> sizedIf(
      boolean wanted, List<Topic> described, RequestContext context) {
    return wanted
        ? collector.withSizes(described, context)
        : CompletableFuture.completedFuture(described);
  }

  public CompletableFuture<DescribeTopicResponse> describeTopic(
      Admission call, DescribeTopicRequest request) {
    return call.serve(request, context -> describeTopic(request, context));
  }

  private CompletableFuture<DescribeTopicResponse> describeTopic(
      DescribeTopicRequest request, RequestContext context) {
    CompletableFuture<Void> there =
        request.getPublishing()
            ? onDemand.require(request.getTopic(), 0, context)
            : CompletableFuture.completedFuture(null);
    return there
        .thenCompose(known -> router.topics().find(request.getTopic(), 0, 0, context.account()))
        .thenApply(
            topic -> Descriptions.full(router.image(), topic, router.settings().topicDefaults()))
        .thenCompose(topic -> sizedIf(request.getIncludeSizes(), List.of(topic), context))
        .thenApply(one ->
            DescribeTopicResponse.newBuilder()
                .setTopic(one.get(0))
                .setClockUnixMs(router.clock().unixMs())
                .build());
  }

  public CompletableFuture<DeleteTopicResponse> deleteTopic(
      Admission call, DeleteTopicRequest request) {
    return call.serve(request, context -> topics.delete(request, context));
  }

  public CompletableFuture<DeleteTopicsResponse> deleteTopics(
      Admission call, DeleteTopicsRequest request) {
    return call.serve(request, context -> topics.delete(request, context));
  }

  public void verifyPartition(
      Admission call,
      VerifyPartitionRequest request,
      ResponseStream<VerifyPartitionResponse> responses) {
    call.stream(
        request,
        responses,
        stream ->
            router
                .topics()
                .find(
                    request.getTopic(),
                    request.getTopicId(),
                    request.getPartition(),
                    stream.context().account())
                .thenAccept(topic ->
                    new VerifyCall(topic, request, router, sender, stream).begin(verifications)));
  }
}
