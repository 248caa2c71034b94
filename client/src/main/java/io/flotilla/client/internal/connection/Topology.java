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
import java.util.ArrayList;
import java.util.HashMap;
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
 * The client's cache of topics, their partitions and leaders. It is updated from WatchTopology,
 * from errors that name a leader, and from topic descriptions. The client has one WatchTopology
 * stream, and reopens it on another server if it breaks or its server does not answer. The cache
 * may be stale until a node's response corrects it. A node that cannot be reached is avoided for a
 * while. Thread-safe.
 */
public final class Topology implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Topology.class);

  /** The minimum age of a watch before it is moved to another server. */
  private static final long MOVE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The cached metadata of a topic. */
  private record Known(
      long topicId, int partitions, Map<Integer, Leader> leaders, List<Long> raftGroups) {}

  private final Servers servers;
  private final Channels channels;
  private final Timer timer;
  private final boolean routeToLeaders;
  private final Map<String, Known> topics = new ConcurrentHashMap<>();
  private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();
  private volatile Map<Integer, Address> nodes = Map.of();
  private volatile Set<Long> offlineRaftGroups = Set.of();
  private volatile @Nullable Watcher watcher;
  private volatile boolean closed;
  private volatile boolean doubted; // a node that may lag has contradicted the cache
  private int failures; // used only by callbacks, one stream at a time

  Topology(Servers servers, Channels channels, Timer timer, boolean routeToLeaders) {
    this.servers = servers;
    this.channels = channels;
    this.timer = timer;
    this.routeToLeaders = routeToLeaders;
    if (routeToLeaders) {
      follow();
    }
  }

  /** Starts watching for changes. A client that uses only bootstrap servers does so on demand. */
  public synchronized void follow() { // prevents a second watch
    if (watcher == null) {
      watch();
    }
  }

  private void learn(List<Node> all) {
    if (!routeToLeaders) {
      return; // Only the bootstrap servers are called.
    }
    Map<Integer, Address> found = new LinkedHashMap<>();
    for (Node node : all) {
      if (!node.getHost().isEmpty()) {
        found.put(node.getNodeId(), new Address(node.getHost(), node.getPort()));
      }
    }
    if (found.isEmpty()) {
      return; // The node has just started and knows no nodes yet.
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

  /** The partition count of one incarnation of the topic; 0 if that is not known. */
  public int partitions(String topic, long topicId) {
    Known known = topics.get(topic);
    return known == null || known.topicId() != topicId ? 0 : known.partitions();
  }

  /** Whether the watched node reports that the partition has had no leader for a while. */
  public boolean isOffline(String topic, int partition) {
    Known known = offlineRaftGroups.isEmpty() ? null : topics.get(topic);
    return known != null
        && partition < known.raftGroups().size()
        && offlineRaftGroups.contains(known.raftGroups().get(partition));
  }

  /** Drops the topic's cached metadata, which is stale. */
  public void forget(String name) {
    topics.remove(name);
  }

  public void learn(Topic topic) {
    Map<Integer, Leader> leaders = new ConcurrentHashMap<>();
    for (Partition partition : topic.getPartitionsList()) {
      Leader leader = CallErrors.leader(partition.getLeader());
      if (leader != null) {
        leaders.put(partition.getNumber(), leader);
      }
    }
    List<Long> raftGroups =
        topic.getPartitionsList().stream().map(Partition::getRaftGroup).toList();
    Known next = new Known(topic.getTopicId(), topic.getPartitionCount(), leaders, raftGroups);
    topics.merge(topic.getName(), next, Topology::newer);
  }

  /** The topics that a full list lacks, or has with another id or with fewer partitions. */
  private static List<String> contradicted(Map<String, Known> cached, List<Topic> all) {
    Map<String, Topic> listed = new HashMap<>();
    all.forEach(topic -> listed.put(topic.getName(), topic));
    List<String> names = new ArrayList<>();
    cached.forEach(
        (name, known) -> {
          Topic now = listed.getOrDefault(name, Topic.getDefaultInstance());
          if (now.getTopicId() != known.topicId() || now.getPartitionCount() < known.partitions()) {
            names.add(name);
          }
        });
    return names;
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
    return late
        ? new Known(next.topicId(), old.partitions(), next.leaders(), old.raftGroups())
        : next;
  }

  private static void learn(Map<Integer, Leader> leaders, int partition, Leader leader) {
    leaders.merge(partition, leader, (a, b) -> b.term() >= a.term() ? b : a);
  }

  /**
   * Updates the cached leader after an error, using the error's leader hint if there is one. True
   * if that has a later term than the cached leader.
   */
  public boolean correct(String topic, int partition, ServerRoute asked, @Nullable Leader hint) {
    Known known = topics.get(topic);
    if (known == null) {
      return false;
    }
    if (hint != null && !address(hint).equals(asked.address())) {
      Leader cached = known.leaders().get(partition);
      if (cached != null
          && hint.term() < cached.term()
          && address(cached).equals(asked.address())) {
        known.leaders().remove(partition, cached); // Terms go back in a recovery or a restore.
      }
      learn(known.leaders(), partition, hint);
      return cached != null && hint.term() > cached.term();
    } else if (asked.direct()) {
      known
          .leaders()
          .computeIfPresent(
              partition, (p, leader) -> address(leader).equals(asked.address()) ? null : leader);
    } else if (hint == null) {
      // The node may be isolated. Do not avoid it: during an election no node has a hint.
      servers.skip(asked.address());
    }
    return false;
  }

  /** Uses other nodes for a while, because this one is unreachable or asked clients to leave. */
  public void avoid(ServerRoute route) {
    servers.avoid(route.address());
  }

  /** The best known route to a partition. */
  public ServerRoute route(String topic, int partition) {
    Address leader = callableLeader(topic, partition);
    return leader == null ? anyServer() : new ServerRoute(leader, true);
  }

  /** Whether the cached leader of the partition is a different node that can be called. */
  public boolean ledElsewhere(String topic, int partition, ServerRoute than) {
    Address leader = callableLeader(topic, partition);
    return leader != null && !leader.equals(than.address());
  }

  private @Nullable Address callableLeader(String topic, int partition) {
    Known known = routeToLeaders ? topics.get(topic) : null;
    Leader leader = known == null ? null : known.leaders().get(partition);
    return leader == null || servers.avoided(address(leader)) ? null : address(leader);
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

  /** Moves the topology watch to another server if it is on this unresponsive node. */
  public void suspect(ServerRoute route) {
    Watcher now = watcher;
    if (now != null
        && now.route.address().equals(route.address())
        && System.nanoTime() - now.beganNanos > MOVE_NANOS) {
      now.cancel();
    }
  }

  /** A node that serves or forwards any call. It stays the same until it is avoided. */
  public ServerRoute anyServer() {
    return ServerRoute.proxied(servers.any());
  }

  /** The next node in turn, for a caller that this one has failed. */
  public ServerRoute after(ServerRoute route) {
    List<Address> all = servers.all();
    return ServerRoute.proxied(all.get((all.indexOf(route.address()) + 1) % all.size()));
  }

  /** The leader's current address, which may have changed since the leader was reported. */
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
        .watchTopology(WatchTopologyRequest.newBuilder().setCatchUp(next.catchUp).build(), next);
  }

  /** Receives one WatchTopology stream. gRPC calls it serially. */
  private final class Watcher
      implements ClientResponseObserver<WatchTopologyRequest, WatchTopologyResponse> {
    private final ServerRoute route;
    private final long beganNanos = System.nanoTime();
    private volatile @Nullable ClientCallStreamObserver<WatchTopologyRequest> call;
    private volatile boolean cancelled;
    private final boolean catchUp = doubted;
    private @Nullable Map<String, Known> cachedBefore = Map.copyOf(topics); // until the first list

    Watcher(ServerRoute route) {
      this.route = route;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<WatchTopologyRequest> stream) {
      call = stream;
    }

    /** Cancels the stream. The watch continues on another server. */
    void cancel() {
      ClientCallStreamObserver<WatchTopologyRequest> now = call;
      if (now != null) {
        cancelled = true;
        now.cancel("its server does not answer, or may lag", null);
      }
    }

    /**
     * A list that contradicts the cache may come from a lagging node. It is believed only if the
     * node has caught up first. Then topics were deleted, or the cluster was recovered or restored.
     */
    private void discardOtherHistory(List<String> contradicted) {
      doubted = !catchUp && !contradicted.isEmpty();
      if (doubted) {
        cancel();
      } else {
        contradicted.forEach(Topology.this::forget);
      }
    }

    @Override
    public void onNext(WatchTopologyResponse change) {
      failures = 0;
      if (cachedBefore != null) {
        discardOtherHistory(contradicted(cachedBefore, change.getTopicsList()));
        cachedBefore = null;
      }
      change.getTopicsList().forEach(Topology.this::learn);
      change.getDeletedTopicsList().forEach(Topology.this::forget);
      learn(change.getNodesList());
      offlineRaftGroups = Set.copyOf(change.getOfflineRaftGroupsList());
      listeners.forEach(Runnable::run);
    }

    @Override
    public void onError(Throwable thrown) {
      CallError error = CallErrors.read(thrown);
      LOG.debug("topology watch lost server={} why={}", route.address(), error.message());
      if (catchUp || !doubted) { // Otherwise this client ended the watch, to ask again.
        avoid(route);
      }
      // A new watch describes all topics again. With thousands, that would slow the elections after
      // a node has ended. Errors name the new leaders meanwhile, unless that node only hangs.
      long pauseMs = cancelled ? 0 : Math.min(RetryPause.LAST_MS, topics.size());
      again(Math.max(error.retryAfterMs(), pauseMs));
    }

    @Override
    public void onCompleted() {
      again(0);
    }

    private void again(long atLeastMs) {
      if (!closed) {
        failures++;
        timer.later(Topology.this::watch, RetryPause.pauseMs(failures, atLeastMs));
      }
    }
  }

  @Override
  public void close() {
    closed = true;
  }
}
