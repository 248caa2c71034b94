package io.flotilla.node.controller;

import io.flotilla.node.config.PartitionConfig;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.ReplicaCountCheck;
import io.flotilla.node.disk.FullDisks;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.raft.Replica;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.proto.state.v1.DeleteTopics;
import io.flotilla.proto.state.v1.DrainNodes;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.MetadataOutcome;
import io.flotilla.proto.state.v1.MoveRaftGroups;
import io.flotilla.proto.state.v1.RaftGroupMove;
import io.flotilla.proto.state.v1.RemoveNode;
import io.flotilla.task.TaskThread;
import io.flotilla.text.DisplayFormat;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves replicas away from drained or lost nodes, and to nodes with less load; see {@link
 * MovePlan}. Runs on the metadata leader. It only sets the target nodes; {@link MemberRepair} moves
 * the replicas. Also proposes changes of voters ({@link VoterPlan}), and lists and cancels {@link
 * Operations}. Thread-safe; checks on its own thread.
 */
public final class ReplicaBalancer implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaBalancer.class);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
  private static final Duration RESPONSE_MAX = Duration.ofSeconds(10);
  private static final int OBSTACLES_MAX = 100;
  private static final int MOVES_MAX = 1_000;

  /** For so long after its return, a node may turn out to be behind. */
  private static final Duration RETURNED = Duration.ofSeconds(30);

  /**
   * The replicas that some nodes still hold.
   *
   * @param nodes the ids of the nodes
   * @param groups the Raft groups with replicas on them
   * @param replicas the partition replicas on them
   * @param obstacles why some of the replicas cannot move now
   * @param draining the nodes are being drained
   */
  public record Drain(
      List<Integer> nodes, int groups, int replicas, List<String> obstacles, boolean draining) {

    Drain and(List<Integer> empty) {
      return new Drain(
          Stream.concat(nodes.stream(), empty.stream()).sorted().toList(),
          groups,
          replicas,
          obstacles,
          draining);
    }
  }

  private final RaftHost raft;
  private final MetadataProposer proposer;
  private final Supplier<MetadataImage> image;
  private final PartitionConfig limits;
  private final FullDisks disks;
  private final NodeWatch nodes;
  private final RaftGroupTraffic traffic;
  private volatile List<String> stuck = List.of();
  private volatile int stuckGroups;
  private final TimeLeft timeLeft = new TimeLeft();
  private volatile List<Operations.Operation> unfinished = List.of();
  private volatile long pausedUntilNanos = System.nanoTime();
  private final TaskThread thread =
      new TaskThread("flotilla-moves", "could not plan replica moves; retrying");

  ReplicaBalancer(
      RaftHost raft,
      MetadataProposer proposer,
      Supplier<MetadataImage> image,
      PartitionConfig limits,
      FullDisks disks,
      NodeWatch nodes,
      RaftGroupTraffic traffic) {
    this.raft = raft;
    this.proposer = proposer;
    this.image = image;
    this.limits = limits;
    this.disks = disks;
    this.nodes = nodes;
    this.traffic = traffic;
  }

  public void start() {
    thread.repeat(CHECK_INTERVAL, CHECK_INTERVAL, this::check);
  }

  private void check() {
    Replica metadata = raft.replica(RaftGroupIds.METADATA);
    if (metadata == null || !metadata.isLeaderReady()) {
      nodes.forget();
      traffic.forget();
      stuck = List.of();
      stuckGroups = 0;
      unfinished = List.of();
      return;
    }
    MetadataImage now = image.get();
    nodes.update(now);
    new VoterPlan(now, states(now), raft.members().of(RaftGroupIds.METADATA), limits.replaceAfter())
        .next()
        .ifPresent(change -> await(MetadataCommand.newBuilder().setChangeVoters(change)));
    boolean often =
        unfinished.stream()
                .anyMatch(one -> !one.waiting() || one.id().startsWith(Operations.CATCH_UP))
            || states(now).values().stream()
                .anyMatch(node -> node.responds() && node.answering().compareTo(RETURNED) < 0);
    boolean sampled = traffic.sample(now.groups().keySet(), often);
    MovePlan plan = plan(now);
    Operations operations = new Operations(now, plan, traffic.uses());
    unfinished = operations.list().stream().filter(one -> one.groups() > 0).toList();
    if (sampled) {
      timeLeft.sample(unfinished, System.nanoTime());
    }
    stuck = obstacles(now, now.groups().values(), operations.obstacles());
    stuckGroups = operations.obstacles().size();
    if (!plan.moves().isEmpty()) {
      for (RaftGroupMove move : plan.moves()) {
        LOG.info(
            "replica move planned raftGroup={} to={}", move.getRaftGroup(), move.getTargetList());
      }
      await(command(plan));
    }
    if (!plan.surplus().isEmpty()) {
      await(
          MetadataCommand.newBuilder()
              .setDeleteTopics(DeleteTopics.newBuilder().addAllRaftGroups(plan.surplus())));
    }
  }

  private MovePlan plan(MetadataImage now) {
    boolean balances = traffic.isKnown() && System.nanoTime() - pausedUntilNanos >= 0;
    PartitionConfig known = balances ? limits : limits.balancingAfter(Duration.ZERO);
    return new MovePlan(now, states(now), known, traffic.uses());
  }

  /** The current ones, on the metadata leader. */
  public Operations operations() {
    MetadataImage now = requireKnown();
    return new Operations(now, plan(now), traffic.uses());
  }

  /** See {@link Operations#cancel}. Runs between plans, so none starts moves after it. */
  public CompletableFuture<MetadataOutcome> cancel(String id) {
    return CompletableFuture.supplyAsync(
            () -> {
              MetadataCommand command = operations().cancel(id);
              if (id.equals(Operations.BALANCE)) {
                pausedUntilNanos = System.nanoTime() + limits.balanceAfter().toNanos();
              }
              return command;
            },
            thread)
        .thenCompose(proposer::propose);
  }

  private MetadataImage requireKnown() {
    MetadataImage now = image.get();
    NodeInfo self = now.node(NodeIdentity.nodeIdOf(raft.peerId()));
    if (self == null
        || !traffic.isKnown()
        || nodes.answering(self).compareTo(MovePlan.NEW_AFTER) < 0) {
      throw FlotillaException.notLeader(
          "the metadata's new leader does not know the nodes yet", null);
    }
    return now;
  }

  /** About when an operation ends; zero if that is not known. */
  public Duration timeLeft(String operation) {
    return timeLeft.of(operation);
  }

  /** A sentence for each running operation; empty except on the metadata leader. */
  public List<String> progress() {
    return unfinished.stream()
        .filter(one -> !one.waiting())
        .limit(OBSTACLES_MAX)
        .map(
            one ->
                one.goal()
                    + ": "
                    + DisplayFormat.left(
                        one.groups(), "Raft group", one.bytes(), timeLeft(one.id())))
        .toList();
  }

  /** The blocked replica moves and rebuilds, with reasons; empty except on the metadata leader. */
  public List<String> stuck() {
    return stuck;
  }

  /** The number of blocked groups, including unlisted ones. */
  public int stuckGroups() {
    return stuckGroups;
  }

  private static List<String> obstacles(
      MetadataImage now, Collection<RaftGroupInfo> groups, Map<Long, String> obstacles) {
    return groups.stream()
        .filter(group -> obstacles.containsKey(group.group()))
        .limit(OBSTACLES_MAX)
        .map(group -> now.nameOfGroup(group) + ": " + obstacles.get(group.group()))
        .toList();
  }

  private static MetadataCommand.Builder command(MovePlan plan) {
    return MetadataCommand.newBuilder()
        .setMoveRaftGroups(MoveRaftGroups.newBuilder().addAllRaftGroups(plan.moves()));
  }

  /** Waits, so the next plan does not repeat it. */
  private void await(MetadataCommand.Builder command) {
    try {
      proposer.propose(command.build()).get(RESPONSE_MAX.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("replica moves were rejected; planning again", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Map<Integer, NodeState> states(MetadataImage now) {
    Map<Integer, NodeState> states = new HashMap<>();
    for (NodeInfo node : now.nodes().values()) {
      states.put(
          node.nodeId(),
          new NodeState(
              node.draining(),
              disks.isFull(node.nodeId()),
              nodes.silent(node),
              nodes.answering(node),
              nodes.joinedWithin(node, limits.balanceAfter()),
              disks.spareBytes(node.nodeId())));
    }
    return states;
  }

  /**
   * Lists the running, planned and blocked replica moves. Starts the next ones without the usual
   * wait for nodes to be stable. Runs on the metadata leader; idempotent.
   *
   * @param validateOnly change nothing
   */
  public CompletableFuture<List<PlannedMove>> balance(boolean validateOnly) {
    MetadataImage now = requireKnown();
    if (!validateOnly) {
      pausedUntilNanos = System.nanoTime();
    }
    PartitionConfig atOnce = limits.balancingAfter(MovePlan.NEW_AFTER);
    MovePlan plan = new MovePlan(now, states(now), atOnce, traffic.uses());
    Map<Long, RaftGroupMove> next = new TreeMap<>();
    plan.moves().forEach(move -> next.put(move.getRaftGroup(), move));
    List<PlannedMove> moves =
        now.groups().values().stream()
            .filter(
                group ->
                    group.changesMembers()
                        || next.containsKey(group.group())
                        || plan.obstacles().containsKey(group.group()))
            .map(group -> move(now, group, next.get(group.group()), plan))
            .sorted(
                Comparator.<PlannedMove, Boolean>comparing(move -> !move.underWay())
                    .thenComparing(move -> !move.obstacle().isEmpty()))
            .limit(MOVES_MAX)
            .toList();
    return validateOnly || next.isEmpty()
        ? CompletableFuture.completedFuture(moves)
        : proposer.propose(command(plan).build()).thenApply(done -> moves);
  }

  private PlannedMove move(
      MetadataImage now, RaftGroupInfo group, @Nullable RaftGroupMove next, MovePlan plan) {
    return new PlannedMove(
        now.nameOfGroup(group),
        group.nodeIds(),
        next == null
            ? group.wantedNodes()
            : next.getTargetList().stream().map(NodeIdentity::nodeIdOf).toList(),
        group.changesMembers(),
        plan.obstacles().getOrDefault(group.group(), ""),
        traffic.uses().getOrDefault(group.group(), RaftGroupTraffic.Use.NONE).stored());
  }

  /**
   * Moves all replicas off some nodes, or cancels that. Runs on the metadata leader; idempotent.
   *
   * @param wanted node ids; removed nodes are skipped
   * @param above also drain all higher ids; 0 = none
   * @param validateOnly change nothing
   */
  public CompletableFuture<Drain> drain(
      List<Integer> wanted, int above, boolean cancelled, boolean validateOnly) {
    MetadataImage now = image.get();
    List<NodeInfo> nodes = chosen(now, wanted, above);
    if (!cancelled && !nodes.isEmpty()) {
      ReplicaCountCheck.requireWithout(
          nodes.stream().map(NodeInfo::nodeId).toList(),
          now.nodes().values(),
          now.topics().values());
    }
    boolean draining = nodes.stream().allMatch(NodeInfo::draining);
    if (validateOnly || nodes.stream().allMatch(node -> node.draining() != cancelled)) {
      return CompletableFuture.completedFuture(
          left(now, nodes, !cancelled, draining).and(voting(above)));
    }
    DrainNodes drain =
        DrainNodes.newBuilder()
            .addAllNodeIds(nodes.stream().map(NodeInfo::nodeId).toList())
            .setCancelled(cancelled)
            .build();
    return proposer
        .propose(MetadataCommand.newBuilder().setDrainNodes(drain).build())
        .thenApply(done -> left(image.get(), nodes, !cancelled, !cancelled).and(voting(above)));
  }

  /** Removed nodes that are still metadata voters. A caller that removes nodes waits for them. */
  private List<Integer> voting(int above) {
    List<String> voters = raft.members().of(RaftGroupIds.METADATA);
    return image.get().removed().stream()
        .filter(voters::contains)
        .map(NodeIdentity::nodeIdOf)
        .filter(nodeId -> above > 0 && nodeId > above)
        .toList();
  }

  private static List<NodeInfo> chosen(MetadataImage now, List<Integer> wanted, int above) {
    for (int nodeId : wanted) {
      if (now.node(nodeId) == null
          && now.removed().stream().noneMatch(p -> NodeIdentity.nodeIdOf(p) == nodeId)) {
        throw FlotillaException.invalid(
            "node_ids has " + nodeId + "; the nodes are " + now.nodes().keySet());
      }
    }
    return now.nodes().values().stream()
        .filter(node -> wanted.contains(node.nodeId()) || (above > 0 && node.nodeId() > above))
        .toList();
  }

  /**
   * Removes a drained node from the cluster. Fails with the retriable NOT_LEADER until the node has
   * lost its metadata vote. Runs on the metadata leader; idempotent.
   */
  public CompletableFuture<MetadataOutcome> remove(int nodeId) {
    return proposer
        .propose(
            MetadataCommand.newBuilder()
                .setRemoveNode(RemoveNode.newBuilder().setNodeId(nodeId))
                .build())
        .thenApply(
            removed -> {
              requireNoVote(nodeId);
              return removed;
            });
  }

  private void requireNoVote(int nodeId) {
    List<String> voters = raft.members().of(RaftGroupIds.METADATA);
    if (raft.members().index(RaftGroupIds.METADATA) < 0
        || image.get().removed().stream()
            .filter(peer -> NodeIdentity.nodeIdOf(peer) == nodeId)
            .anyMatch(voters::contains)) {
      throw FlotillaException.notLeader("node " + nodeId + " still votes on the metadata", null);
    }
  }

  private static boolean isOn(RaftGroupInfo group, List<NodeInfo> nodes) {
    return nodes.stream().anyMatch(node -> group.isPlacedOn(node.peerId()));
  }

  /**
   * @param drained assume they are
   */
  private Drain left(MetadataImage now, List<NodeInfo> nodes, boolean drained, boolean draining) {
    Map<Integer, NodeState> states = states(now);
    nodes.forEach(
        node -> states.computeIfPresent(node.nodeId(), (id, state) -> state.asIfDrained(drained)));
    MovePlan plan = new MovePlan(now, states, limits, traffic.uses());
    List<RaftGroupInfo> held =
        now.groups().values().stream().filter(group -> isOn(group, nodes)).toList();
    return new Drain(
        nodes.stream().map(NodeInfo::nodeId).toList(),
        held.size(),
        held.stream()
            .mapToInt(
                group ->
                    now.visiblePartitions(group).size()
                        * (int) nodes.stream().filter(n -> group.isPlacedOn(n.peerId())).count())
            .sum(),
        drained ? obstacles(now, held, plan.obstacles()) : List.of(),
        draining);
  }

  @Override
  public void close() {
    thread.close();
  }
}
