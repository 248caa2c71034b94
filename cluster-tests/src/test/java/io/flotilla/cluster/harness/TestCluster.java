package io.flotilla.cluster.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cli.Main;
import io.flotilla.cli.output.Terminal;
import io.flotilla.junit.Timeouts;
import io.flotilla.node.config.FreePorts;
import io.flotilla.node.store.Folders;
import io.flotilla.proto.v1.Node;
import io.flotilla.proto.v1.Replica;
import io.flotilla.proto.v1.Topic;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A cluster of real processes on loopback, with methods that inject and heal faults. Nodes are
 * numbered from 1. {@code LeaderLossTest} is a short example.
 *
 * <p>As a static extension it is started before the first test of the class and closed after the
 * last one. When a test fails it prints the topology and the last log lines of each node and keeps
 * the folder. No process outlives the JVM. Confined to the test's thread.
 */
public final class TestCluster
    implements BeforeAllCallback, AfterTestExecutionCallback, AfterAllCallback, AutoCloseable {
  private static final TestCluster SHARED = of(3);

  private final int size;
  private final Map<Integer, Wire> wires = new LinkedHashMap<>();
  private final Thread reaper = new Thread(this::reap, "cluster-reaper");
  private final ClusterView view = new ClusterView(this);
  private final Login login = new Login(this);
  private Machines.Wanted wanted = Machines.Wanted.PLAIN;
  private @Nullable Machines machines;
  private List<Integer> httpPorts = List.of();
  private boolean keepFolder;

  private TestCluster(int size) {
    this.size = size;
  }

  /** A cluster of {@code size} nodes, not yet started. */
  public static TestCluster of(int size) {
    return new TestCluster(size);
  }

  /**
   * A three-node cluster shared by classes that leave it healthy. It lives until the last test.
   * With several forks, Maven runs each class separately, so each gets a new one.
   */
  public static TestCluster shared() {
    return SHARED;
  }

  /** Appends settings to each node's configuration. */
  public TestCluster with(String yaml) {
    wanted = wanted.withYaml(yaml);
    return this;
  }

  public TestCluster with(Feature feature) {
    wanted = wanted.with(feature);
    return this;
  }

  /** Gives each node a network address of its own; skips the test where that cannot be had. */
  public TestCluster onNetwork() {
    return with(Feature.NETWORK);
  }

  /** Gives each node a wall clock of its own; skips the test where that cannot be had. */
  public TestCluster withClocks() {
    return with(Feature.CLOCKS);
  }

  /** Runs each node's Java with these options, too. */
  public TestCluster withJava(List<String> options) {
    wanted = wanted.withJava(options);
    return this;
  }

  /** Sets the timeout to form, elect or catch up. The default is {@link Timeouts#SOON}. */
  public TestCluster settlingWithin(Duration atMost) {
    view.settleWithin(atMost);
    return this;
  }

  /** {@link #awaitCaughtUp} leaves out these topics, because their writers never pause. */
  public TestCluster withBusyTopics(List<String> topics) {
    view.ignore(topics);
    return this;
  }

  /** Gives each node an HTTP port. */
  public TestCluster withHttp() {
    httpPorts = FreePorts.take(size);
    wanted = wanted.withHttp(httpPorts);
    return this;
  }

  /** Gives each node a port for Kafka clients, also those that join. */
  public TestCluster withKafka() {
    return with(Feature.KAFKA);
  }

  /** Gives each node a disk of its own for its data, of this size; skips the test where not. */
  public TestCluster onDisks(long bytes) {
    wanted = wanted.withDisks(bytes);
    return this;
  }

  /** Starts every node and waits until the cluster can be used. */
  public TestCluster start() {
    if (machines == null) {
      machines = Machines.prepare(size, wanted);
      Runtime.getRuntime().addShutdownHook(reaper);
    }
    nodes().forEach(NodeProcess::start);
    awaitReady();
    return this;
  }

  /** Starts one node on the folder that it had. */
  public void start(int node) {
    node(node).start();
  }

  /** SIGKILL. */
  public void kill(int node) {
    node(node).kill();
  }

  /** SIGKILL to every node, before the first one is waited for. */
  public void killAll() {
    machines().killAll();
  }

  /** SIGTERM; the node must end with exit code 0. Returns how long it took. */
  public Duration terminate(int node) {
    return node(node).terminate(NodeProcess.TERMINATE_MAX);
  }

  /** SIGSTOP: the node keeps its connections and does nothing. */
  public void pause(int node) {
    node(node).pause();
  }

  /** SIGCONT. */
  public void resume(int node) {
    node(node).resume();
  }

  /** SIGKILL and start. */
  public void restart(int node) {
    kill(node);
    start(node);
  }

  /** Deletes everything that a node, which must not run, has on its disk. */
  public void wipe(int node) {
    machines().wipe(node);
  }

  /** A node with an empty disk that believes it is a member, but is unknown to the cluster. */
  public NodeProcess stranger(int id) {
    return machines().stranger(id);
  }

  /** Damages what a node, which must not run, has on its disk. */
  public void corrupt(int node, Corruption corruption) {
    node(node).corrupt(corruption);
  }

  /** Cuts a node off from all others, both ways. Clients still reach it. */
  public void isolate(int node) {
    network().isolate(node);
  }

  /** What the first sends no longer reaches the second; the way back is open. */
  public void cutOneWay(int from, int to) {
    network().cutOneWay(from, to);
  }

  /** Limits a running node's disk to this many writes per second. */
  public void slowDisk(int node, int writesPerSecond) {
    machines().slowDisk(node, writesPerSecond);
  }

  /** Fills a node's disk until not a byte more can be written. */
  public void fillDisk(int node) {
    node(node).mayFail();
    disk(node).fillUp();
  }

  /** Shifts a node's wall clock by this much. */
  public void jumpClock(int node, Duration error) {
    machines().jumpClock(node, error);
  }

  /** Cuts the power of these nodes at once: what was not synced is lost. They can be started. */
  public void losePower(Collection<Integer> which) {
    which.forEach(node -> node(node).mayFail());
    which.forEach(node -> disk(node).cutPower());
    which.forEach(node -> node(node).signalKill());
    which.forEach(this::kill);
    which.forEach(node -> disk(node).restorePower());
  }

  /** Heals network, disks and clocks. Nodes that are down or paused stay so. */
  public void heal() {
    machines().heal();
  }

  /** Creates a topic, replicated by default, unless it is there; waits until it has leaders. */
  public Topic createTopic(String topic, int partitions) {
    Topic created = view.createTopic(topic, partitions);
    if (this == SHARED) { // In other clusters, a node may be cut off on purpose.
      view.awaitServedByAll(created);
    }
    return created;
  }

  /** Waits until running nodes have all replicas and see each other, and metadata has a leader. */
  public void awaitReady() {
    view.awaitReady();
  }

  /** Waits until a node has all its replicas. Asks only this node, so it loads no other. */
  public void awaitSettled(int node) {
    view.awaitSettled(node);
  }

  /** Waits until no replica is being rebuilt any more and all nodes vote for the metadata. */
  public void awaitWhole() {
    view.awaitWhole();
  }

  /** Waits until a responsive node leads the partition; returns its id. */
  public int awaitLeader(String topic, int partition) {
    return view.awaitLeader(topic, partition);
  }

  /** Waits until a responsive node leads the metadata; returns its id. */
  public int awaitMetadataLeader() {
    return view.awaitMetadataLeader();
  }

  /** The node that leads the partition in the highest term, or 0. */
  public int leaderOf(String topic, int partition) {
    return view.leaderOf(topic, partition);
  }

  /** Waits until all replicas of all partitions on running nodes have the same high watermark. */
  public void awaitCaughtUp() {
    view.awaitCaughtUp();
  }

  /** Waits until each Raft group on the other nodes has purged all but its tail. */
  public void awaitPurgedWithout(int away) {
    Await.until(
        "the logs are purged",
        Timeouts.SOON,
        () -> {
          for (int node : ids().filter(n -> n != away).toList()) {
            if (node(node).largestRaftLog() > 4 << 20) {
              return false;
            }
          }
          return true;
        });
  }

  /** Every replica that a responsive node knows of. */
  public List<Replica> replicas() {
    return view.describe().getReplicasList();
  }

  /** Runs the command line against this cluster, in this JVM: a new one costs over a second. */
  public Script.Result flotilla(String... words) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    Map<String, String> environment = Map.of("FLOTILLA_SERVER", servers(), "HOME", "/nowhere");
    int code =
        Main.run(
            words, new Terminal(InputStream.nullInputStream(), output, output, "", environment));
    return new Script.Result(code, output.toString(StandardCharsets.UTF_8).lines().toList());
  }

  /** Addresses of all nodes, for clients. */
  public String servers() {
    return ids().map(this::server).collect(Collectors.joining(","));
  }

  public Login login() {
    return login;
  }

  public boolean hasKafka() {
    return ids().allMatch(id -> node(id).hasKafkaPort());
  }

  /** The value of {@code bootstrap.servers}, after {@link #withKafka}. */
  public String kafkaServers() {
    return ids().map(id -> node(id).kafkaServer()).collect(Collectors.joining(","));
  }

  /** Address of one node. */
  public String server(int node) {
    return node(node).host() + ":" + node(node).clientPort();
  }

  /** Where a node answers HTTP, if it was told to. */
  public int httpPort(int node) {
    return httpPorts.get(node - 1);
  }

  /** Generated stubs connected to one node. */
  public Wire wire(int node) {
    return wires.computeIfAbsent(node, n -> Wire.to(node(n))).refreshed();
  }

  /** Generated stubs connected to some responsive node. */
  public Wire anyWire() {
    return wire(responsive().findFirst().orElseThrow().id());
  }

  /** One node's process. */
  public NodeProcess node(int node) {
    return machines().node(node);
  }

  /** One node's own disk. */
  public LoopDisk disk(int node) {
    return machines().disk(node);
  }

  /** Makes one node's syncs slow, or hang. Needs {@link Feature#SLOW_SYNCS}. */
  public SlowSyncs syncs(int node) {
    return machines().syncs(node);
  }

  /** The nodes' own network. */
  public NodeNetwork network() {
    return machines().network();
  }

  /** The node as any node sees it: state, disk, leaders. */
  public Node describe(int node) {
    return view.describe().getNodesList().stream()
        .filter(n -> n.getNodeId() == node)
        .findFirst()
        .orElseThrow();
  }

  /** How many nodes it has, running or not. */
  public int size() {
    return (int) ids().count();
  }

  /** Node ids: 1 to size, until its {@link Membership} changes. */
  public Stream<Integer> ids() {
    return machines == null ? IntStream.rangeClosed(1, size).boxed() : machines.members();
  }

  Collection<NodeProcess> nodes() {
    return machines == null ? List.of() : machines.nodes();
  }

  Stream<NodeProcess> running() {
    return nodes().stream().filter(NodeProcess::isRunning);
  }

  Stream<NodeProcess> responsive() {
    return nodes().stream().filter(NodeProcess::isResponsive);
  }

  Path folder() {
    return machines().folder();
  }

  Machines machines() {
    if (machines == null) {
      throw new IllegalStateException("the cluster was not started");
    }
    return machines;
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    if (this != SHARED) {
      start();
    } else if (machines == null) {
      context.getRoot().getStore(ExtensionContext.Namespace.GLOBAL).put(this, this);
      start();
    }
  }

  @Override
  public void afterTestExecution(ExtensionContext context) {
    nodes().forEach(NodeProcess::reportFatalError);
    context.getExecutionException().ifPresent(failure -> report(context.getDisplayName()));
  }

  @Override
  public void afterAll(ExtensionContext context) {
    if (this != SHARED) {
      close();
    } else {
      assertThat(responsive()).as("the nodes that are left for the next class").hasSize(size);
    }
  }

  /** Prints what is known about the cluster, and keeps the folder. */
  public void report(String test) {
    keepFolder = true;
    Diagnosis.print(test, this);
  }

  @Override
  public void close() {
    wires.values().forEach(Wire::close);
    reap();
    Runtime.getRuntime().removeShutdownHook(reaper);
    if (machines != null && !keepFolder) {
      Folders.delete(machines.folder());
    }
    if (this == SHARED) {
      wires.clear();
      machines = null;
    }
  }

  private void reap() {
    if (machines != null) {
      machines.close();
    }
  }
}
