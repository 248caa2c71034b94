package io.flotilla.node.router;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.MoreExecutors;
import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.config.TopicConfig;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.model.Time;
import io.flotilla.node.raft.group.AddressBook;
import io.flotilla.proto.internal.v1.HelloRequest;
import io.flotilla.proto.internal.v1.HelloResponse;
import io.flotilla.proto.internal.v1.NodeAddress;
import io.flotilla.proto.internal.v1.PeerServiceGrpc;
import io.flotilla.work.TaskThread;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges addresses and status ({@link PeerReports}) with every other node each second. An
 * unreachable node is tried at all addresses that it ever had. So a node with a new address is
 * found. Even if all addresses have changed, the nodes find each other before there is a leader.
 * Runs on its own thread, which never blocks.
 */
public final class AddressExchange implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(AddressExchange.class);
  private static final Duration EVERY = Duration.ofSeconds(1);
  private static final long ANSWER_MS_MAX = 1_000;

  private final AddressBook addresses;
  private final MetadataImages images;
  private final MetadataObserver observer;
  private final PeerChannels channels;
  private final Supplier<NodeIdentity> identity;
  private final RetentionCheck retention;
  private final Recovery recovery;
  private final PeerReports reports;
  private final AtomicReference<@Nullable Runnable> whenRemoved = new AtomicReference<>();
  private final long process = ThreadLocalRandom.current().nextLong();
  private final NodeProcesses processes = new NodeProcesses(Time.SYSTEM);
  private final Set<Integer> silent = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean duplicateLogged = new AtomicBoolean();
  private final AtomicBoolean otherClusterLogged = new AtomicBoolean();

  /** The nodes that report another process with this node's id. */
  private final Set<Integer> duplicateReporters = ConcurrentHashMap.newKeySet();

  private volatile long duplicateSince;

  private final TaskThread thread =
      new TaskThread(
          "flotilla-addresses", "could not send this node's address to other nodes; retrying");

  /**
   * @param recovery receives the number of forced metadata recoveries that other nodes report;
   *     closed with this object
   * @param reports receives the responses of other nodes, and their failures to respond
   */
  public AddressExchange(
      Supplier<NodeIdentity> identity,
      AddressBook addresses,
      MetadataRaftGroup metadata,
      PeerChannels channels,
      TopicConfig topics,
      Recovery recovery,
      PeerReports reports) {
    this.recovery = recovery;
    this.reports = reports;
    this.identity = identity;
    this.retention = new RetentionCheck(topics);
    this.addresses = addresses;
    this.images = metadata.images();
    this.observer = metadata.observer();
    this.channels = channels;
  }

  /**
   * Sets the listener for this node's removal from its cluster. It is called once, on a gRPC
   * thread. The node must then stop.
   */
  public void whenRemoved(Runnable listener) {
    whenRemoved.set(listener);
  }

  private void removed() {
    Runnable listener = whenRemoved.getAndSet(null);
    if (listener != null) {
      LOG.warn(
          "this node was removed from the cluster and exits; with an empty data folder it can"
              + " join again as a new node");
      listener.run();
    }
  }

  /** The number that distinguishes this process from all others. */
  public long process() {
    return process;
  }

  /** The time since a node last responded; null if it has not since this node started. */
  public @Nullable Duration silence(int node) {
    return reports.silence(node);
  }

  /** This node's part in a forced recovery. */
  public Recovery recovery() {
    return recovery;
  }

  /**
   * Records the caller's address, or rejects a node that is not in this cluster. Returns this
   * node's address, and whether the caller's id is in use.
   */
  public HelloResponse.Builder answer(HelloRequest hello) {
    NodeIdentity self = identity.get();
    boolean member = self.formed() && hello.getClusterId().equals(self.clusterId());
    // An observer that lost its copy of the metadata may know none of the voters.
    boolean unknowable = member && images.get().revision() == 0;
    if (hello.getNodeId() != 0
        && !unknowable
        && !isRemoved(hello.getNodeId() + "." + hello.getIncarnation())) {
      demandMember(hello.getNodeId());
    }
    if (self.founder()
        && !hello.getClusterId().isEmpty()
        && !hello.getClusterId().equals(self.clusterId())
        && otherClusterLogged.compareAndSet(false, true)) {
      LOG.warn(
          "node {} of another cluster, {}, expects one of its nodes at this address. If this node"
              + " was in that cluster and lost its disk: stop it, empty its data folder, and"
              + " start it with --join",
          hello.getNodeId(),
          hello.getClusterId());
    }
    HelloResponse.Builder answer =
        HelloResponse.newBuilder()
            .setProcess(process)
            .setAddress(address(Objects.requireNonNull(addresses.configured(self.nodeId()))));
    if (hello.hasAddress() && (member || hello.getClusterId().isEmpty())) {
      NodeAddress taken = processes.other(hello);
      if (taken != null) {
        answer.setIdTakenAt(taken);
      } else if (member) {
        onReport(hello.getNodeId(), hello.getIncarnation(), hello.getAddress(), addresses);
        retention.onReport(hello.getNodeId(), hello.getRetention());
      }
    }
    return answer;
  }

  /**
   * Rejects a node that neither founded nor joined the cluster. Accepts any node until the cluster
   * is formed.
   */
  public void demandMember(int nodeId) {
    List<Integer> founders = identity.get().nodes();
    MetadataImage now = images.get();
    if (!founders.isEmpty() && !founders.contains(nodeId) && now.node(nodeId) == null) {
      throw FlotillaException.invalid(
          "node "
              + nodeId
              + " is not in this cluster, which was formed by nodes "
              + founders
              + "; other nodes join it with cluster.join or flotilla node --join");
    }
  }

  /** The addresses of all nodes, in the format of the configuration. */
  public List<String> all() {
    return addresses.nodes().stream()
        .map(addresses::of)
        .filter(Objects::nonNull)
        .map(ClusterNode::toString)
        .toList();
  }

  /** Builds a Hello request with a node's identity and address. */
  public static HelloRequest hello(NodeIdentity identity, AddressBook addresses) {
    return HelloRequest.newBuilder()
        .setNodeId(identity.nodeId())
        .setIncarnation(identity.incarnation())
        .setClusterId(identity.clusterId())
        .setAddress(address(Objects.requireNonNull(addresses.configured(identity.nodeId()))))
        .build();
  }

  /** Records the identity and address that a node reported. */
  private static void onReport(
      int nodeId, String incarnation, NodeAddress address, AddressBook addresses) {
    addresses.put(nodeId + "." + incarnation, address(nodeId, address));
  }

  /** Records the identity and address from a node's response. */
  public static void onReport(HelloResponse answer, AddressBook addresses) {
    onReport(answer.getNodeId(), answer.getIncarnation(), answer.getAddress(), addresses);
  }

  private static NodeAddress address(ClusterNode node) {
    return NodeAddress.newBuilder()
        .setHost(node.host())
        .setGrpcPort(node.grpcPort())
        .setRaftPort(node.raftPort())
        .build();
  }

  private static ClusterNode address(NodeInfo node) {
    return new ClusterNode(node.nodeId(), node.host(), node.grpcPort(), node.raftPort());
  }

  private static ClusterNode address(int nodeId, NodeAddress at) {
    return new ClusterNode(nodeId, at.getHost(), at.getGrpcPort(), at.getRaftPort());
  }

  /**
   * Starts the exchange, once the cluster is formed.
   *
   * @param known the metadata from before this node stopped. The other nodes probably still have
   *     the same peer ids, but the configured addresses are newer.
   */
  public void start(MetadataImage known) {
    for (NodeInfo node : known.nodes().values()) {
      ClusterNode configured = addresses.configured(node.nodeId());
      addresses.suggest(node.peerId(), configured == null ? address(node) : configured);
    }
    images.listen(this::registered);
    thread.repeat(Duration.ZERO, EVERY, this::sendHelloToAll);
  }

  private boolean isRemoved(String peerId) {
    return images.get().removed().contains(peerId);
  }

  /** Takes addresses from the metadata, for nodes that have not sent a Hello yet. */
  private void registered() {
    MetadataImage now = images.get();
    now.nodes().values().forEach(node -> addresses.suggest(node.peerId(), address(node)));
    now.removed().forEach(addresses::forget);
  }

  private void sendHelloToAll() {
    HelloRequest hello =
        hello(identity.get(), addresses).toBuilder().setRetention(retention.own()).build();
    addresses.nodes().stream()
        .filter(id -> id != hello.getNodeId())
        .forEach(id -> sendHello(id, hello));
  }

  private void sendHello(int nodeId, HelloRequest hello) {
    ClusterNode known = Objects.requireNonNull(addresses.of(nodeId));
    Set<ClusterNode> places = new LinkedHashSet<>(Set.of(known));
    if (!silent.add(nodeId)) { // The previous attempt failed, too.
      reports.missed(nodeId);
      NodeInfo registered = images.get().node(nodeId);
      Stream.of(addresses.configured(nodeId), registered == null ? null : address(registered))
          .filter(Objects::nonNull)
          .forEach(places::add);
    }
    places.forEach(node -> sendHello(node, hello));
  }

  private void sendHello(ClusterNode node, HelloRequest hello) {
    Futures.addCallback(
        PeerServiceGrpc.newFutureStub(channels.to(node.host(), node.grpcPort()))
            .withDeadlineAfter(ANSWER_MS_MAX, TimeUnit.MILLISECONDS)
            .hello(hello),
        new FutureCallback<>() {
          @Override
          public void onSuccess(@Nullable HelloResponse answer) {
            if (answer != null
                && answer.getNodeId() == node.id()
                && answer.getClusterId().equals(hello.getClusterId())) {
              onReport(answer, addresses);
              reports.onReport(answer);
              silent.remove(node.id());
              checkDuplicateId(node.id(), answer);
              recovery.onReport(answer.getMetadataRecoveries());
              if (answer.getObserver()) {
                observer.wake();
              }
              if (answer.getRemoved()) {
                removed();
              }
            }
          }

          @Override
          public void onFailure(Throwable fault) {
            LOG.debug("node {} does not answer", node, fault);
          }
        },
        MoreExecutors.directExecutor());
  }

  /**
   * Detects a second process that took this node's id while this one was unreachable. Waits before
   * it logs, because after a quick restart at a new address, other nodes remember the old process
   * for a few seconds.
   */
  private void checkDuplicateId(int nodeId, HelloResponse answer) {
    long now = System.nanoTime();
    if (!answer.hasIdTakenAt()) {
      duplicateReporters.remove(nodeId);
    } else if (duplicateReporters.add(nodeId) && duplicateReporters.size() == 1) {
      duplicateSince = now;
    } else if (now - duplicateSince > 2 * NodeProcesses.SILENT_MAX.toNanos()
        && duplicateLogged.compareAndSet(false, true)) {
      LOG.error(
          "another process has this node's id, at {}:{}: stop one of the two, and give each node"
              + " its own id and its own data folder",
          answer.getIdTakenAt().getHost(),
          answer.getIdTakenAt().getGrpcPort());
    }
  }

  @Override
  public void close() {
    thread.close();
    recovery.close();
  }
}
