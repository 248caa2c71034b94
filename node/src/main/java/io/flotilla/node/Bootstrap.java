package io.flotilla.node;

import com.google.common.util.concurrent.ListenableFuture;
import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.config.NodeConfig;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.model.FeatureLevel;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.raft.group.AddressBook;
import io.flotilla.node.router.PeerChannels;
import io.flotilla.node.router.ReportExchange;
import io.flotilla.proto.internal.v1.HelloRequest;
import io.flotilla.proto.internal.v1.HelloResponse;
import io.flotilla.proto.internal.v1.NodeAddress;
import io.flotilla.proto.internal.v1.PeerServiceGrpc;
import io.flotilla.retry.GrowingPause;
import io.flotilla.words.DisplayFormat;
import io.grpc.Status;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The checks that a starting node makes with the other nodes before it serves. Each start checks
 * whether another process has this node id, and whether the metadata was recovered from another
 * node's copy while this node was down. The first start also waits for all other nodes to answer.
 * From the answers, each node computes and stores the same founding members and the same cluster
 * id. Blocks the starting thread.
 *
 * <p>A node with a new disk joins an existing cluster under its new incarnation. It has no vote
 * until it is added as a member. A majority of the other nodes must report the same cluster id. So
 * one stray node cannot make it join the wrong cluster, and the loss of most disks cannot go
 * unnoticed.
 */
final class Bootstrap {

  private static final Logger LOG = LoggerFactory.getLogger(Bootstrap.class);
  private static final long ASK_TIMEOUT_MS = 1_000;
  private static final GrowingPause PAUSE = new GrowingPause(100, 250);
  private static final long LOG_INTERVAL_MS = 10_000;

  private final NodeIdentity self;
  private final List<ClusterNode> nodes;
  private final AddressBook addresses;
  private final PeerChannels channels;
  private long loggedAt = System.nanoTime();
  private int recoveries;
  private int retries;

  Bootstrap(
      NodeIdentity self, List<ClusterNode> nodes, AddressBook addresses, PeerChannels channels) {
    this.self = self;
    this.nodes = nodes;
    this.addresses = addresses;
    this.channels = channels;
  }

  /**
   * The nodes in the local metadata, with configured addresses where available. Without metadata,
   * the configured nodes.
   */
  static List<ClusterNode> nodes(NodeConfig config, MetadataImage known) {
    if (known.node(config.id()) == null) {
      return config.nodes();
    }
    return known.nodes().values().stream()
        .map(
            node ->
                config.nodes().stream()
                    .filter(configured -> configured.id() == node.nodeId())
                    .findFirst()
                    .orElseGet(
                        () ->
                            new ClusterNode(
                                node.nodeId(), node.host(), node.grpcPort(), node.raftPort())))
        .toList();
  }

  /**
   * Rejects a configuration that omits a node that formed the cluster. Extra nodes only cause a
   * warning, and are not admitted. A node that joined got its list from the cluster.
   */
  static NodeIdentity checked(NodeIdentity self, List<ClusterNode> nodes, boolean joined) {
    List<Integer> configured = nodes.stream().map(ClusterNode::id).sorted().toList();
    if (self.formed() && joined) {
      return self;
    }
    if (self.formed() && configured.size() > self.nodes().size()) {
      LOG.warn(
          "cluster.nodes lists nodes {}, but the cluster was formed by nodes {}",
          configured,
          self.nodes());
    }
    if (self.formed() && !configured.containsAll(self.nodes())) {
      throw new IllegalStateException(
          "cluster.nodes names nodes "
              + configured
              + ", but this node's cluster was formed by nodes "
              + self.nodes()
              + ": list those nodes. Their addresses may change. Other nodes join with"
              + " cluster.join");
    }
    return self;
  }

  /**
   * Returns the identity with cluster id and founders. Waits while another process has this node's
   * id. The first start also waits for all bootstrap nodes, and stores the identity.
   *
   * @param process this process's id
   */
  NodeIdentity enter(IdentityFile file, long process) throws InterruptedException {
    if (self.formed()) {
      awaitOwnId(process);
      return self;
    }
    NodeIdentity formed = form(process);
    file.write(formed);
    return formed;
  }

  /** The number of forced metadata recoveries that other nodes reported. */
  int recoveries() {
    return recoveries;
  }

  /** With a copied disk two processes could vote as one member. Skips unreachable nodes. */
  private void awaitOwnId(long process) throws InterruptedException {
    Map<ClusterNode, HelloResponse> answers = askAll(false);
    while (isIdTaken(answers, process)) {
      pause();
      answers = askAll(false);
    }
    noteRecoveries(answers.values(), self.clusterId());
  }

  /** Records the number of forced metadata recoveries. */
  private void noteRecoveries(Collection<HelloResponse> answers, String clusterId) {
    recoveries =
        answers.stream()
            .filter(answer -> answer.getClusterId().equals(clusterId))
            .mapToInt(HelloResponse::getMetadataRecoveries)
            .max()
            .orElse(0);
  }

  /** Whether another process has this node's id. Logs where, every ten seconds. */
  private boolean isIdTaken(Map<ClusterNode, HelloResponse> answers, long process) {
    NodeAddress other = null;
    for (Map.Entry<ClusterNode, HelloResponse> each : answers.entrySet()) {
      HelloResponse answer = each.getValue();
      boolean twin =
          each.getKey().id() == self.nodeId()
              && answer.getNodeId() == self.nodeId()
              && answer.getClusterId().equals(self.clusterId())
              && answer.getProcess() != process;
      if (answer.hasIdTakenAt() || twin) {
        other = twin ? answer.getAddress() : answer.getIdTakenAt();
      }
    }
    if (other == null) {
      return false;
    }
    if (isLogDue()) {
      LOG.warn(
          "node {} is already running at {}: this process waits until the other one exits. Each"
              + " node needs its own id and its own data folder",
          self.nodeId(),
          DisplayFormat.address(other.getHost(), other.getGrpcPort()));
    }
    return true;
  }

  private void pause() throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(PAUSE.afterMs(++retries));
  }

  private boolean isLogDue() {
    long now = System.nanoTime();
    boolean isTime = now - loggedAt > TimeUnit.MILLISECONDS.toNanos(LOG_INTERVAL_MS);
    if (isTime) {
      loggedAt = now;
    }
    return isTime;
  }

  private NodeIdentity form(long process) throws InterruptedException {
    while (true) {
      Map<ClusterNode, HelloResponse> all = askAll(true);
      if (isIdTaken(all, process)) {
        pause();
        continue;
      }
      List<Integer> silent = new ArrayList<>();
      List<HelloResponse> answers = others(all, silent);
      List<HelloResponse> formed =
          answers.stream().filter(answer -> !answer.getClusterId().isEmpty()).toList();
      NodeIdentity adopted = adopt(formed);
      if (adopted != null) {
        noteRecoveries(answers, adopted.clusterId());
        return adopted;
      }
      if (silent.isEmpty() && formed.isEmpty()) {
        return found(answers);
      }
      if (isLogDue()) {
        logWaiting(silent, formed);
      }
      pause();
    }
  }

  /**
   * Waits until most other nodes respond as members of this cluster, and none is rebuilding. Two
   * nodes that rebuild concurrently could hold a group's only replicas.
   */
  void awaitOthers() throws InterruptedException {
    while (true) {
      List<Integer> silent = new ArrayList<>();
      List<HelloResponse> answers = others(askAll(true), silent);
      long agree = answers.stream().filter(a -> a.getClusterId().equals(self.clusterId())).count();
      if (agree >= mostOthers() && answers.stream().allMatch(HelloResponse::getSettled)) {
        return;
      }
      if (isLogDue()) {
        LOG.warn(
            "rebuild is delayed until most other nodes respond and none is rebuilding"
                + " unreachable={} rebuilding={}",
            silent,
            answers.stream().filter(a -> !a.getSettled()).map(HelloResponse::getNodeId).toList());
      }
      pause();
    }
  }

  private int mostOthers() {
    return (nodes.size() - 1) / 2 + 1;
  }

  /**
   * The responses of the other nodes.
   *
   * @param silent receives the ids of unresponsive nodes
   */
  private List<HelloResponse> others(
      Map<ClusterNode, HelloResponse> answers, List<Integer> silent) {
    List<HelloResponse> others = new ArrayList<>();
    for (ClusterNode node : nodes) {
      HelloResponse answer = answers.get(node);
      if (node.id() != self.nodeId()) {
        if (answer == null) {
          silent.add(node.id());
        } else {
          others.add(answer);
        }
      }
    }
    return others;
  }

  /**
   * Queries all nodes in parallel, even this one: its address may lead to another process.
   *
   * @param strict whether to fail if a node does not match the configuration
   */
  private Map<ClusterNode, HelloResponse> askAll(boolean strict) throws InterruptedException {
    HelloRequest hello =
        ReportExchange.hello(self, addresses).toBuilder().setStarting(true).build();
    Map<ClusterNode, ListenableFuture<HelloResponse>> asked = new LinkedHashMap<>();
    for (ClusterNode node : nodes) {
      asked.put(
          node,
          PeerServiceGrpc.newFutureStub(channels.to(node.host(), node.grpcPort()))
              .withDeadlineAfter(ASK_TIMEOUT_MS, TimeUnit.MILLISECONDS)
              .hello(hello));
    }
    Map<ClusterNode, HelloResponse> answers = new LinkedHashMap<>();
    for (Map.Entry<ClusterNode, ListenableFuture<HelloResponse>> each : asked.entrySet()) {
      ClusterNode node = each.getKey();
      try {
        HelloResponse answer = each.getValue().get();
        if (answer.getRemoved()) {
          throw new RemovedNodeException(
              "node "
                  + self.nodeId()
                  + " was removed from its cluster. Its data folder can no longer be used. With an"
                  + " empty folder it can join again as a new node");
        }
        FeatureLevel.demandKnown(answer.getFeatureLevel());
        if (strict && node.id() != self.nodeId()) {
          demandExpected(node, answer);
          ReportExchange.onReport(answer, addresses);
        }
        answers.put(node, answer);
      } catch (ExecutionException e) {
        if (strict && Status.fromThrowable(e).getCode() == Status.Code.INVALID_ARGUMENT) {
          throw new IllegalStateException(
              "cluster.nodes: "
                  + node
                  + " refuses this node: "
                  + Status.fromThrowable(e).getDescription()
                  + ". List those nodes, or form another cluster of new nodes",
              e);
        }
        LOG.debug("node {} does not answer", node.id(), e);
      }
    }
    return answers;
  }

  private static void demandExpected(ClusterNode node, HelloResponse answer) {
    if (answer.getNodeId() != node.id()) {
      throw new IllegalStateException(
          "cluster.nodes: the address "
              + DisplayFormat.address(node.host(), node.grpcPort())
              + " belongs to node "
              + answer.getNodeId()
              + ", expected node "
              + node.id());
    }
  }

  private NodeIdentity found(List<HelloResponse> answers) {
    List<String> founders = new ArrayList<>();
    founders.add(self.peerId());
    answers.forEach(a -> founders.add(a.getNodeId() + "." + a.getIncarnation()));
    founders.sort(Comparator.comparingInt(NodeIdentity::nodeIdOf));
    UUID id = UUID.nameUUIDFromBytes(String.join(",", founders).getBytes(StandardCharsets.UTF_8));
    LOG.info("cluster formed cluster={} founders={}", id, founders);
    return new NodeIdentity(self.nodeId(), self.incarnation(), id.toString(), founders);
  }

  private static void logWaiting(List<Integer> silent, List<HelloResponse> formed) {
    if (formed.isEmpty()) {
      LOG.info("cluster is not formed yet, waiting for nodes={}", silent);
    } else {
      LOG.warn(
          "this node has no data of the existing cluster; it joins once most other nodes report the"
              + " same cluster id cluster={} reportedBy={} unreachable={}",
          formed.get(0).getClusterId(),
          formed.stream().map(HelloResponse::getNodeId).toList(),
          silent);
    }
  }

  /** The cluster that this node founded, or that most others belong to; null if none yet. */
  private @Nullable NodeIdentity adopt(List<HelloResponse> formed) {
    for (HelloResponse answer : formed) {
      NodeIdentity identity = identity(answer);
      long agree =
          formed.stream().filter(a -> a.getClusterId().equals(answer.getClusterId())).count();
      if (identity.founder()) {
        LOG.info("cluster joined cluster={} founders={}", identity.clusterId(), founders(answer));
        return identity;
      }
      // After a forced recovery, a single node may have all the data. The operator chose that node.
      boolean recovered = answer.getMetadataRecoveries() > 0 && agree == formed.size();
      if (agree >= mostOthers() || recovered) {
        LOG.warn(
            "this node has no data of the existing cluster; joining with a new peer id cluster={}"
                + " peer={} founders={}",
            identity.clusterId(),
            identity.peerId(),
            founders(answer));
        return identity;
      }
    }
    return null;
  }

  private NodeIdentity identity(HelloResponse formed) {
    return new NodeIdentity(
        self.nodeId(), self.incarnation(), formed.getClusterId(), founders(formed));
  }

  private static List<String> founders(HelloResponse formed) {
    return List.copyOf(formed.getFoundersList());
  }
}
