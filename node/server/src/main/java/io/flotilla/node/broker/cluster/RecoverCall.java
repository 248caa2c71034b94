package io.flotilla.node.broker.cluster;

import io.flotilla.node.broker.cluster.RecoveryPlan.Copy;
import io.flotilla.node.broker.cluster.RecoveryPlan.Loss;
import io.flotilla.node.broker.request.PeerCalls;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.membership.Recovery;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.router.Router;
import io.flotilla.proto.internal.v1.DescribeRaftGroupsRequest;
import io.flotilla.proto.internal.v1.DescribeRaftGroupsResponse;
import io.flotilla.proto.internal.v1.PartitionCopy;
import io.flotilla.proto.internal.v1.RecoverMetadataRequest;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.RaftGroupRecovery;
import io.flotilla.proto.state.v1.RecoverRaftGroups;
import io.flotilla.proto.v1.ClusterServiceGrpc;
import io.flotilla.proto.v1.RecoverClusterRequest;
import io.flotilla.proto.v1.RecoverClusterResponse;
import io.flotilla.proto.v1.RecoveredPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One RecoverCluster call: queries all nodes for the state of their replicas, and checks that the
 * caller has named exactly the lost nodes. The metadata is recovered first, because the recovery of
 * the other Raft groups is a metadata command. A node with old metadata forwards the call.
 */
record RecoverCall(
    Router router, Recovery recovery, RecoverClusterRequest request, RequestContext context) {

  private static final Logger LOG = LoggerFactory.getLogger(RecoverCall.class);
  private static final Duration ASKING_MAX = Duration.ofSeconds(2);

  /** How long a call waits for replicas to notice that they have no leader. */
  private static final Duration DOUBT_MAX = Duration.ofSeconds(20);

  private static final Duration SURVEY_PAUSE = Duration.ofMillis(200);

  private record Survey(
      MetadataImage image, List<DescribeRaftGroupsResponse> reported, RecoveryPlan plan) {

    /** The node with the newest metadata, which may know more nodes and groups; 0 if this one. */
    int nodeWithNewerMetadata() {
      return reported.stream()
          .filter(node -> node.getRevision() > image.revision())
          .max(Comparator.comparingLong(DescribeRaftGroupsResponse::getRevision))
          .map(node -> NodeIdentity.nodeIdOf(node.getPeer()))
          .orElse(0);
    }
  }

  CompletableFuture<RecoverClusterResponse> run() {
    return survey(context.asking(DOUBT_MAX))
        .thenComposeAsync(
            survey -> {
              MetadataImage image = survey.image();
              RecoveryPlan plan = survey.plan();
              int newest = survey.nodeWithNewerMetadata();
              if (newest != 0 && plan.metadata() != null && !context.direct()) {
                var stub = ClusterServiceGrpc.newFutureStub(router.channels().to(newest, null));
                return PeerCalls.future(context.toPeer(stub).recoverCluster(request));
              }
              if (plan.lacksVoter() && image.isObserver(router.nodeId())) {
                throw FlotillaException.invalid(
                    "the metadata cannot be recovered without a voter: start one of the nodes "
                        + image.voters().stream().map(NodeInfo::nodeId).toList()
                        + " with its disk");
              }
              RecoverClusterResponse response =
                  responseFor(image, plan)
                      .addAllForgottenTopics(plan.forgottenTopics(survey.reported()))
                      .build();
              return request.getValidateOnly()
                  ? done(response)
                  : execute(plan).thenApply(x -> response);
            },
            context.account());
  }

  /** Asks the nodes until it is certain for each Raft group whether it has a majority. */
  private CompletableFuture<Survey> survey(RequestContext waiting) {
    MetadataImage image = router.image();
    return collectReports(image)
        .thenComposeAsync(
            reported -> {
              RecoveryPlan plan = RecoveryPlan.of(image, reported);
              if (plan.doubtful().isEmpty()) {
                return done(new Survey(image, reported, plan));
              }
              if (waiting.left().compareTo(ASKING_MAX.plus(SURVEY_PAUSE)) < 0) {
                Loss loss = plan.doubtful().get(0);
                throw FlotillaException.notLeader(
                    ("Raft group %d still has a leader, but nodes %s do not report their replicas:"
                            + " stop these nodes if they are running, and try again")
                        .formatted(loss.group(), loss.lostNodes()),
                    null);
              }
              return new CompletableFuture<RequestContext>()
                  .completeOnTimeout(waiting, SURVEY_PAUSE.toMillis(), TimeUnit.MILLISECONDS)
                  .thenComposeAsync(this::survey, context.account());
            },
            context.account());
  }

  private static <T> CompletableFuture<T> done(T value) {
    return CompletableFuture.completedFuture(value);
  }

  /** The reports of the nodes that respond in time. */
  private CompletableFuture<List<DescribeRaftGroupsResponse>> collectReports(MetadataImage image) {
    RequestContext asking = context.asking(ASKING_MAX);
    List<CompletableFuture<Optional<DescribeRaftGroupsResponse>>> asked = new ArrayList<>();
    for (int node : image.nodes().keySet()) {
      asked.add(node == router.nodeId() ? done(Optional.of(recovery.copies())) : ask(node, asking));
    }
    return PeerCalls.all(asked).thenApply(all -> all.stream().flatMap(Optional::stream).toList());
  }

  private CompletableFuture<Optional<DescribeRaftGroupsResponse>> ask(
      int node, RequestContext asking) {
    return PeerCalls.future(
            asking
                .toPeer(router.channels().peer(node, null))
                .describeRaftGroups(DescribeRaftGroupsRequest.getDefaultInstance()))
        .handle(
            (reported, thrown) -> {
              if (thrown != null) {
                LOG.info("node did not report its replicas node={}: {}", node, thrown.toString());
              }
              return Optional.ofNullable(reported);
            });
  }

  private CompletableFuture<?> execute(RecoveryPlan plan) {
    List<Integer> lost = List.copyOf(plan.lostNodes());
    if (!lost.equals(request.getLostNodesList().stream().distinct().sorted().toList())) {
      throw FlotillaException.invalid(
          "lost_nodes is "
              + request.getLostNodesList()
              + ", but the lost replicas are on nodes "
              + lost
              + ": check again with validate_only");
    }
    if (plan.recoverable().isEmpty()) {
      return done(plan);
    }
    LOG.warn(
        "recovering Raft groups from single replicas, lost nodes={} plan={}",
        lost,
        plan.recoverable());
    Loss metadata = plan.metadata();
    return recoverMetadata(metadata)
        .thenCompose(recovered -> router.propose(command(plan), context.left(), null));
  }

  private CompletableFuture<?> recoverMetadata(@Nullable Loss loss) {
    Copy best = loss == null ? null : loss.best();
    if (loss == null || best == null) {
      return done(true);
    }
    if (best.node() == router.nodeId()) {
      return CompletableFuture.runAsync(
          () -> recovery.recoverMetadata(loss.recoveries()), context.account());
    }
    return PeerCalls.future(
        context
            .toPeer(router.channels().peer(best.node(), null))
            .recoverMetadata(
                RecoverMetadataRequest.newBuilder().setRecoveries(loss.recoveries()).build()));
  }

  private static MetadataCommand command(RecoveryPlan plan) {
    RecoverRaftGroups.Builder groups = RecoverRaftGroups.newBuilder();
    for (Loss loss : plan.recoverable()) {
      Copy best = loss.best();
      if (best != null && loss.group() != RaftGroupIds.METADATA) {
        groups.addRaftGroups(
            RaftGroupRecovery.newBuilder()
                .setRaftGroup(loss.group())
                .setPeer(best.peer())
                .setRecoveries(loss.recoveries()));
      }
    }
    return MetadataCommand.newBuilder().setRecoverRaftGroups(groups).build();
  }

  private static RecoverClusterResponse.Builder responseFor(
      MetadataImage image, RecoveryPlan plan) {
    List<RecoveredPartition> partitions = new ArrayList<>();
    boolean coordinatorRecovered = false;
    int lostCoordinators = 0;
    for (Loss loss : plan.losses()) {
      RaftGroupInfo group = image.group(loss.group());
      if (group != null && image.isHidden(group)) {
        coordinatorRecovered |= loss.best() != null;
        lostCoordinators += loss.best() == null ? group.partitions().size() : 0;
      } else if (group != null) {
        group.partitions().forEach(id -> partitions.add(partition(image, id, loss.best())));
      }
    }
    partitions.sort(
        Comparator.comparing(RecoveredPartition::getTopic)
            .thenComparingInt(RecoveredPartition::getPartition));
    Loss metadata = plan.metadata();
    Copy copy = metadata == null ? null : metadata.best();
    return RecoverClusterResponse.newBuilder()
        .addAllPartitions(partitions)
        .addAllLostNodes(plan.lostNodes())
        .setConsumerGroupsAffected(coordinatorRecovered || metadata != null)
        .setLostCoordinators(lostCoordinators)
        .setMetadataNode(copy == null ? 0 : copy.node());
  }

  private static RecoveredPartition partition(
      MetadataImage image, PartitionId id, @Nullable Copy copy) {
    TopicInfo topic = image.topic(id.topicId());
    RecoveredPartition.Builder partition =
        RecoveredPartition.newBuilder()
            .setTopic(topic == null ? "" : topic.name())
            .setPartition(id.partition());
    if (copy != null) {
      partition.setNodeId(copy.node()).setIncomplete(copy.state().getIncomplete());
      copy.state().getPartitionsList().stream()
          .filter(each -> isOf(each, id))
          .forEach(
              each ->
                  partition
                      .setNextOffset(each.getNextOffset())
                      .setNewestEventUnixMs(each.getNewestEventUnixMs()));
    }
    return partition.build();
  }

  private static boolean isOf(PartitionCopy copy, PartitionId id) {
    return copy.getTopicId() == id.topicId() && copy.getPartition() == id.partition();
  }
}
