package io.flotilla.client.internal.connection;

import io.flotilla.client.Leader;
import io.flotilla.proto.v1.ClusterServiceGrpc;
import io.flotilla.proto.v1.Node;
import io.flotilla.proto.v1.Partition;
import io.flotilla.proto.v1.Topic;
import io.flotilla.proto.v1.WatchTopologyRequest;
import io.flotilla.proto.v1.WatchTopologyResponse;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Topics, their partitions and leaders, as far as the client knows: from WatchTopology (one stream,
 * moved to another server when it is lost or its server does not answer), from errors that name a
 * leader, and from descriptions of topics. It may be out of date; nodes correct it. A node that
 * cannot be reached is avoided for a while. Thread-safe.
 */
public final class Topology implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Topology.class);

  /** A watch that began later than this ago is not moved. */
  private static final long MOVE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** What is known of a topic. */
  private record Known(long topicId, int partitions, Map<Integer, Leader> leaders) {}

  private final Servers servers;
  private final Channels channels;
  private final Timer timer;
  private final boolean routeToLeaders;
  private final Map<String, Known> topics = new ConcurrentHashMap<>();
  private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();
  private volatile Map<Integer, Address> nodes = Map.of();
  private volatile @Nullable Watcher watcher;
  private volatile boolean closed;
  private int failures; // confined to the callbacks of one stream after the other

  Topology(Servers servers, Channels channels, Timer timer, boolean routeToLeaders) {
    this.servers = servers;
    this.channels = channels;
    this.timer = timer;
    this.routeToLeaders = routeToLeaders;
    if (routeToLeaders) {
      follow();
    }
  }

  /** Hears of changes from now on; a client that calls only the given servers asks for that. */
  public synchronized void follow() { // guards against a second watch
    if (watcher == null) {
      watch();
    }
  }

  private void learn(List<Node> all) {
    if (!routeToLeaders) {
      return; // Only the given servers are called.
    }
    Map<Integer, Address> found = new LinkedHashMap<>();
    for (Node node : all) {
      if (!node.getHost().isEmpty()) {
        found.put(node.getNodeId(), new Address(node.getHost(), node.getPort()));
      }
    }
    if (found.isEmpty()) {
      return; // The node has only just started, and knows of none.
    }
    nodes = found;
    servers.learn(found.values());
    channels.retain(servers.all());
  }

  /** How many partitions the topic has; 0 if that is not known. */
  public int partitions(String topic) {
    Known known = topics.get(topic);
    return known == null ? 0 : known.partitions();
  }

  /** The same of one incarnation of the topic. */
  public int partitions(String topic, long topicId) {
    Known known = topics.get(topic);
    return known == null || known.topicId() != topicId ? 0 : known.partitions();
  }

  /** What is known of the topic is wrong. */
  public void forget(String name) {
    topics.remove(name);
  }

  public void learn(Topic topic) {
    Map<Integer, Leader> leaders = new ConcurrentHashMap<>();
    for (Partition partition : topic.getPartitionsList()) {
      Leader leader = CallErrors.leader(partition.getLeader());
      if (leader != null) {
        leaders.put(partition.getPartition(), leader);
      }
    }
    Known next = new Known(topic.getTopicId(), topic.getPartitionCount(), leaders);
    topics.merge(topic.getName(), next, Topology::newer);
  }

  /** Merges two descriptions of a topic: the leaders with the higher terms, and all partitions. */
  private static Known newer(Known old, Known next) {
    if (old.topicId() == next.topicId()) {
      old.leaders()
          .forEach(
              (partition, leader) ->
                  next.leaders()
                      .merge(partition, leader, (now, was) -> was.term() > now.term() ? was : now));
    }
    if (next.topicId() < old.topicId()) {
      return old;
    }
    boolean late = next.topicId() == old.topicId() && next.partitions() < old.partitions();
    return late ? new Known(next.topicId(), old.partitions(), next.leaders()) : next;
  }

  private static void learn(Map<Integer, Leader> leaders, int partition, Leader leader) {
    leaders.merge(partition, leader, (a, b) -> b.term() >= a.term() ? b : a);
  }

  /** An error says where the leader is, or that the one thought of is none. */
  public void correct(String topic, int partition, ServerRoute asked, @Nullable Leader hint) {
    Known known = topics.get(topic);
    if (known == null) {
      return;
    }
    if (hint != null && !address(hint).equals(asked.address())) {
      learn(known.leaders(), partition, hint);
    } else if (asked.direct()) {
      known
          .leaders()
          .computeIfPresent(
              partition, (p, leader) -> address(leader).equals(asked.address()) ? null : leader);
    } else if (hint == null) {
      // It may be cut off from those who know. But in an election all nodes answer so.
      servers.skip(asked.address());
    }
  }

  /** The node cannot be reached, or asks to be left: use others for a while. */
  public void avoid(ServerRoute route) {
    servers.avoid(route.address());
  }

  /** The best way to a partition as far as is known. */
  public ServerRoute route(String topic, int partition) {
    Known known = routeToLeaders ? topics.get(topic) : null;
    Leader leader = known == null ? null : known.leaders().get(partition);
    if (leader != null && !servers.avoided(address(leader))) {
      return new ServerRoute(address(leader), true);
    }
    return anyServer();
  }

  /** Another node leads the partition, as far as is known, and can be called. */
  public boolean ledElsewhere(String topic, int partition, ServerRoute than) {
    Known known = routeToLeaders ? topics.get(topic) : null;
    Leader leader = known == null ? null : known.leaders().get(partition);
    return leader != null
        && !address(leader).equals(than.address())
        && !servers.avoided(address(leader));
  }

  /**
   * Calls the listener after each change, because other nodes may lead then. gRPC's threads call
   * it.
   *
   * @return unsubscribes the listener
   */
  public Runnable onChange(Runnable listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }

  /** The node does not answer: if topology is watched there, another one is watched. */
  public void suspect(ServerRoute route) {
    Watcher now = watcher;
    if (now != null
        && now.route.address().equals(route.address())
        && System.nanoTime() - now.beganNanos > MOVE_NANOS) {
      now.cancel();
    }
  }

  /** A node that answers or forwards any call, the same one while it is not avoided. */
  public ServerRoute anyServer() {
    return ServerRoute.proxied(servers.any());
  }

  /** Where the leader is by now, which may be elsewhere than when it was named. */
  private Address address(Leader leader) {
    Address now = nodes.get(leader.nodeId());
    return now == null ? new Address(leader.host(), leader.port()) : now;
  }

  private void watch() {
    if (closed) {
      return;
    }
    ServerRoute route = anyServer();
    Watcher next = new Watcher(route);
    watcher = next;
    ClusterServiceGrpc.newStub(channels.to(route))
        .watchTopology(WatchTopologyRequest.getDefaultInstance(), next);
  }

  /** Takes one WatchTopology stream. gRPC calls it serially. */
  private final class Watcher
      implements ClientResponseObserver<WatchTopologyRequest, WatchTopologyResponse> {
    private final ServerRoute route;
    private final long beganNanos = System.nanoTime();
    private volatile @Nullable ClientCallStreamObserver<WatchTopologyRequest> call;

    Watcher(ServerRoute route) {
      this.route = route;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<WatchTopologyRequest> stream) {
      call = stream;
    }

    /** It goes on with another server. */
    void cancel() {
      ClientCallStreamObserver<WatchTopologyRequest> now = call;
      if (now != null) {
        now.cancel("its server does not answer", null);
      }
    }

    @Override
    public void onNext(WatchTopologyResponse change) {
      failures = 0;
      change.getTopicsList().forEach(Topology.this::learn);
      change.getDeletedTopicsList().forEach(Topology.this::forget);
      learn(change.getNodesList());
      listeners.forEach(Runnable::run);
    }

    @Override
    public void onError(Throwable thrown) {
      CallError error = CallErrors.read(thrown);
      LOG.debug("topology watch lost server={} why={}", route.address(), error.message());
      avoid(route);
      again(error.retryAfterMs());
    }

    @Override
    public void onCompleted() {
      again(0);
    }

    private void again(long atLeastMs) {
      if (!closed) {
        failures++;
        timer.later(Topology.this::watch, Backoff.pauseMs(failures, atLeastMs));
      }
    }
  }

  @Override
  public void close() {
    closed = true;
  }
}
