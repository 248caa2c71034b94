package io.flotilla.testing;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Leader;
import io.flotilla.client.PartitionDescription;
import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.config.SecurityConfig;
import io.flotilla.task.TaskThread;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Real nodes in this process, on free loopback ports and in a temporary folder. The folder is
 * deleted when the cluster is closed, unless a test failed. Thread-safe.
 */
public final class FlotillaCluster {

  /** Another process may take a port between its choice and its use. */
  private static final int ATTEMPTS = 3;

  /** The topic limit of a cluster. Each topic uses threads and memory in every node. */
  private static final int TOPICS_MAX = 100;

  /** An election takes a second or two, on a busy machine several. */
  private static final Duration LEADER_MAX = Duration.ofSeconds(20);

  private final Path folder;
  private final List<NodeHandle> nodes;
  private final @Nullable TestSecurity security;
  private final AtomicInteger topics = new AtomicInteger();
  private volatile boolean kept;
  private volatile boolean closed;

  private FlotillaCluster(Path folder, List<NodeHandle> nodes, @Nullable TestSecurity security) {
    this.folder = folder;
    this.nodes = List.copyOf(nodes);
    this.security = security;
  }

  /** Starts a cluster of 1, 3 or 5 nodes, and returns when all of them serve. */
  static FlotillaCluster start(int nodes, boolean secure) {
    if (nodes != 1 && nodes != 3 && nodes != 5) {
      throw new IllegalArgumentException("a cluster has 1, 3 or 5 nodes, not " + nodes);
    }
    for (int attempt = 1; ; attempt++) {
      FlotillaCluster cluster = configure(nodes, secure);
      try {
        cluster.startAll();
        return cluster;
      } catch (CompletionException e) {
        cluster.close();
        if (attempt == ATTEMPTS || !taken(e)) {
          throw new IllegalStateException("the cluster did not start: " + e.getCause(), e);
        }
      }
    }
  }

  private static FlotillaCluster configure(int size, boolean secure) {
    try {
      Path folder = Files.createTempDirectory("flotilla-test");
      TestSecurity security = secure ? TestSecurity.createIn(folder) : null;
      SecurityConfig config = security == null ? SecurityConfig.defaults() : security.config();
      List<ClusterNode> addresses = NodeSettings.freeAddresses(size);
      List<NodeHandle> nodes = new ArrayList<>();
      for (ClusterNode address : addresses) {
        nodes.add(new NodeHandle(NodeSettings.of(address.id(), folder, addresses, config)));
      }
      return new FlotillaCluster(folder, nodes, security);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean taken(Throwable failure) {
    return Stream.iterate(failure, cause -> cause != null, Throwable::getCause)
        .anyMatch(BindException.class::isInstance);
  }

  /** Starts all stopped nodes concurrently, because a single node would not find a majority. */
  void startAll() {
    concurrently(down(), NodeHandle::start);
  }

  private static void concurrently(List<NodeHandle> nodes, Consumer<NodeHandle> action) {
    Executor ownThread = task -> TaskThread.daemons("flotilla-test-start").newThread(task).start();
    CompletableFuture.allOf(
            nodes.stream()
                .map(node -> CompletableFuture.runAsync(() -> action.accept(node), ownThread))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }

  /** The addresses of all nodes, {@code host:port,host:port}. */
  public String servers() {
    return nodes.stream().map(NodeHandle::server).collect(Collectors.joining(","));
  }

  /** The value of {@code bootstrap.servers} for Kafka clients. */
  public String kafkaServers() {
    return nodes.stream().map(NodeHandle::kafkaServer).collect(Collectors.joining(","));
  }

  /**
   * The certificate of a secured cluster's CA, for {@link FlotillaClient.Builder#trust}.
   *
   * @throws IllegalStateException when the cluster is not secured
   */
  public Path caFile() {
    if (security == null) {
      throw new IllegalStateException(
          "an unsecured cluster has no CA: write @FlotillaTest(secure = true)");
    }
    return security.caFile();
  }

  boolean secure() {
    return security != null;
  }

  /** Creates a client with all permissions. The caller closes it. */
  FlotillaClient client() {
    FlotillaClient.Builder client =
        FlotillaClient.builder(servers()).clientName("flotilla-testing");
    return (security == null ? client : client.trust(caFile()).token(security::adminToken)).build();
  }

  /** Credentials for a gRPC channel with all permissions. */
  ChannelCredentials credentials() {
    return security == null ? InsecureChannelCredentials.create() : security.adminCredentials();
  }

  /** How many nodes it has. */
  public int size() {
    return nodes.size();
  }

  /** A node by its id, from 1. */
  public NodeHandle node(int id) {
    if (id < 1 || id > nodes.size()) {
      throw new IllegalArgumentException("there are nodes 1 to " + nodes.size() + ", not " + id);
    }
    return nodes.get(id - 1);
  }

  /**
   * The node that leads a partition, according to the cluster. Waits up to 20 s until the leader is
   * a running node.
   */
  public NodeHandle leaderOf(TopicHandle topic, int partition) {
    return leaderOf(topic.name(), partition);
  }

  /** Like {@link #leaderOf(TopicHandle, int)}, for a topic given by its name in the cluster. */
  public NodeHandle leaderOf(String topic, int partition) {
    try (FlotillaClient client = client()) {
      return Waiting.until(
          LEADER_MAX,
          () -> leader(client, topic, partition),
          () -> "partition %d of %s has no running leader".formatted(partition, topic));
    }
  }

  private @Nullable NodeHandle leader(FlotillaClient client, String topic, int partition) {
    List<PartitionDescription> partitions = client.admin().describeTopic(topic).partitions();
    if (partition < 0 || partition >= partitions.size()) {
      throw new IllegalArgumentException(
          "%s has partitions 0 to %d, not %d".formatted(topic, partitions.size() - 1, partition));
    }
    Leader leader = partitions.get(partition).leader();
    return leader != null && node(leader.nodeId()).running() ? node(leader.nodeId()) : null;
  }

  /** The folder with the nodes' data. */
  public Path folder() {
    return folder;
  }

  /** Counts a created topic. */
  void topicCreated() {
    topics.incrementAndGet();
  }

  /** Whether the topic limit is reached, so that later classes need a new cluster. */
  boolean full() {
    return topics.get() >= TOPICS_MAX;
  }

  /** The nodes that do not run. */
  List<NodeHandle> down() {
    return nodes.stream().filter(node -> !node.running()).toList();
  }

  /** Throws if a node had a fatal error, which would have ended its process. */
  void check() {
    for (NodeHandle node : nodes) {
      Throwable fatal = node.fatal();
      if (fatal != null) {
        throw new IllegalStateException(fatal.getMessage(), fatal);
      }
    }
  }

  boolean closed() {
    return closed;
  }

  /** Keeps the folder when the cluster is closed. */
  void keepFolder() {
    kept = true;
  }

  /**
   * Stops all nodes and deletes their data. JUnit would close the cluster after the first class.
   */
  void close() {
    closed = true;
    concurrently(nodes, NodeHandle::stop);
    if (!kept) {
      delete();
    }
  }

  private void delete() {
    try {
      MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot delete " + folder, e);
    }
  }
}
