package io.flotilla.node.raft;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.config.FreePorts;
import io.flotilla.node.config.RaftConfig;
import io.flotilla.node.core.Applied;
import io.flotilla.node.core.StateMachine;
import io.flotilla.node.disk.DiskBudget;
import io.flotilla.node.disk.DiskStatus;
import io.flotilla.node.model.RaftGroupChunk;
import io.flotilla.node.model.RaftGroupTotals;
import io.flotilla.node.raft.disk.AppliedRow;
import io.flotilla.node.raft.disk.RaftGroupFolders;
import io.flotilla.node.raft.group.AddressBook;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.raft.group.RebuildSource;
import io.flotilla.node.raft.history.LeaderTermRows;
import io.flotilla.node.security.NodeSecurity;
import io.flotilla.node.store.Folders;
import io.flotilla.node.store.RowBlock;
import io.flotilla.node.store.Snapshot;
import io.flotilla.node.store.Store;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.View;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.node.store.rocks.RocksSettings;
import io.flotilla.node.store.rocks.RocksStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Real Ratis servers in this process, each with a real store. Their group counts its entries. They
 * can be closed, wiped and reopened under another name. Confined to the test's thread.
 */
public final class RaftNodes implements AutoCloseable {

  /** Its rows are in table METADATA, which is what a rebuild of this group brings. */
  public static final long GROUP = RaftGroupIds.METADATA;

  public static final Duration SOON = Duration.ofSeconds(30);

  /** Rebuilds wait while a test holds this lock. */
  public final Object pulling = new Object();

  /** Counts its commands in the store; the outcome is the count. */
  record Counter(long group, Duration takes, Object applying) implements StateMachine {
    @Override
    public ByteString apply(Applied at, ByteString command, WriteBatch batch) {
      synchronized (applying) {
        LockSupport.parkNanos(takes.toNanos());
      }
      byte[] key = ByteBuffer.allocate(8).putLong(group).array();
      byte[] value = batch.get(Table.METADATA, key);
      long count = (value == null ? 0 : ByteBuffer.wrap(value).getLong()) + 1;
      byte[] next = ByteBuffer.allocate(8).putLong(count).array();
      batch.put(Table.METADATA, key, next);
      return ByteString.copyFrom(next);
    }

    @Override
    public void makeVisible() {}
  }

  /** One node. */
  public static final class Node {
    final Store store;
    public final RaftHost host;
    final AddressBook addresses;
    volatile long votesFrom = -1;
    volatile DiskStatus disk = DiskStatus.UNLIMITED;
    final DiskBudget budget = new DiskBudget();
    volatile List<String> wanted = List.of();

    /** The node applies no entry while a test holds this lock. */
    final Object applying = new Object();

    Node(
        Path dir,
        ClusterNode self,
        String peerId,
        AddressBook addresses,
        RaftConfig config,
        RebuildSource source,
        Duration applyTakes) {
      store = RocksStore.open(dir.resolve("store"), RocksSettings.defaults(), (what, cause) -> {});
      this.addresses = addresses;
      host =
          new RaftHost(
              config.at(self.host(), self.raftPort()),
              dir.resolve("raft"),
              RaftConfigs.identity(peerId),
              addresses,
              store,
              group -> new Counter(group, applyTakes, applying),
              new RaftConfigs.Quiet() {
                @Override
                public long votesFrom(long group) {
                  return votesFrom;
                }

                @Override
                public DiskStatus disk() {
                  return disk;
                }

                @Override
                public DiskBudget diskBudget() {
                  return budget;
                }

                @Override
                public List<String> wantedMembers(long group) {
                  return wanted;
                }
              },
              NodeSecurity.none());
      host.rebuildFrom(source);
      host.start();
    }

    public RaftServer.Division division() throws IOException {
      return host.server().getDivision(RaftGroupIds.toRatis(GROUP, 0));
    }

    public RaftLog log() throws IOException {
      return division().getRaftLog();
    }

    public long counted() {
      byte[] value = store.get(Table.METADATA, ByteBuffer.allocate(8).putLong(GROUP).array());
      return value == null ? 0 : ByteBuffer.wrap(value).getLong();
    }

    void close() {
      host.close();
      store.flush(); // The owner of the store does this, as in a real node.
      store.close();
    }
  }

  private static final long KEEP_BYTES = 64L << 20;

  private final Path folder;
  private final RaftConfig config;
  private final Duration applyTakes;
  private final List<ClusterNode> addresses = new ArrayList<>();
  private final Map<Integer, Node> open = new TreeMap<>();

  /** Nodes 1 to {@code count}, under incarnation "aa", with the group. */
  public RaftNodes(Path folder, int count) throws IOException {
    this(folder, count, KEEP_BYTES);
  }

  /** The same, but the logs keep the given number of bytes for absent nodes. */
  public RaftNodes(Path folder, int count, long keepBytes) throws IOException {
    this(folder, count, RaftConfigs.small(keepBytes), Duration.ZERO);
  }

  /** The same, with the given heartbeat interval. */
  public static RaftNodes withHeartbeat(Path folder, int count, Duration heartbeat)
      throws IOException {
    Duration timeout = heartbeat.multipliedBy(2);
    return new RaftNodes(
        folder,
        count,
        RaftConfigs.small(timeout, timeout.plusSeconds(1), KEEP_BYTES),
        Duration.ZERO);
  }

  /** The same, with a slow store that needs the given time for each entry. */
  public RaftNodes(Path folder, int count, Duration applyTakes) throws IOException {
    this(folder, count, RaftConfigs.small(KEEP_BYTES), applyTakes);
  }

  RaftNodes(Path folder, int count, RaftConfig config, Duration applyTakes) throws IOException {
    this.folder = folder;
    this.applyTakes = applyTakes;
    this.config = config;
    for (int i = 1; i <= count; i++) {
      addresses.add(new ClusterNode(i, "127.0.0.1", 1, FreePorts.take()));
    }
    List<String> founders = addresses.stream().map(a -> peer(a.id(), "aa")).toList();
    for (int i = 1; i <= count; i++) {
      open(i, "aa").host.addGroup(GROUP, founders);
    }
  }

  public static String peer(int id, String incarnation) {
    return id + "." + incarnation;
  }

  public Node open(int id, String incarnation) {
    ClusterNode address = addresses.get(id - 1);
    String peerId = peer(id, incarnation);
    Node node =
        new Node(
            dir(id),
            address,
            peerId,
            RaftConfigs.addresses(addresses),
            config,
            this::pull,
            applyTakes);
    open.put(id, node);
    open.values().forEach(each -> each.addresses.put(peerId, address));
    return node;
  }

  /** All that a peer has counted, and its history. */
  private void pull(String peerId, RebuildSource.Pull pull, RebuildSource.Sink sink) {
    Node peer;
    synchronized (pulling) {
      peer = open.get(Integer.parseInt(peerId.substring(0, peerId.indexOf('.'))));
    }
    if (peer == null) {
      throw new RebuildSource.RebuildSourceException(peerId + " is closed");
    }
    try (Snapshot view = peer.store.snapshot()) {
      byte[] key = ByteBuffer.allocate(8).putLong(GROUP).array();
      RowBlock block = new RowBlock();
      block.add(key, 0, Objects.requireNonNull(view.get(Table.METADATA, key)));
      RaftGroupChunk chunk = RaftGroupChunk.of(1, Table.METADATA.name(), 0, block.toBytes());
      sink.started(1, AppliedRow.of(view, GROUP), ByteString.EMPTY, null);
      sink.chunk(chunk);
      RowBlock terms = new RowBlock();
      try (View.Cursor rows =
          view.scan(Table.RAFT, LeaderTermRows.from(GROUP), LeaderTermRows.to(GROUP))) {
        while (rows.next()) {
          terms.add(rows.key(), Long.BYTES, rows.value());
        }
      }
      RaftGroupChunk history = RaftGroupChunk.of(2, Table.RAFT.name(), 0, terms.toBytes());
      sink.chunk(history);
      sink.ended(RaftGroupTotals.NONE.plus(chunk).plus(history), false);
    }
  }

  public Path dir(int id) {
    return folder.resolve("node-" + id);
  }

  /** The folder of the group's log on a node. */
  public Path log(int id) {
    return dir(id)
        .resolve("raft/groups")
        .resolve(RaftGroupFolders.folderName(GROUP))
        .resolve("current");
  }

  public Node node(int id) {
    Node node = open.get(id);
    if (node == null) {
      throw new IllegalArgumentException("node " + id + " is closed");
    }
    return node;
  }

  public void close(int id) {
    node(id).close();
    open.remove(id);
  }

  public void wipe(int id) throws IOException {
    Folders.delete(dir(id));
  }

  /** What a closed node has put into its store since it began, as if nothing had been flushed. */
  public void loseStore(int id) throws IOException {
    Folders.delete(dir(id).resolve("store"));
  }

  /** Waits until the condition holds, for at most {@link #SOON}. */
  public static void soon(Callable<Boolean> condition) {
    await().atMost(SOON).until(condition);
  }

  /** Waits for a leader among the open nodes. Returns its id. */
  public int leader() {
    return await().pollDelay(Duration.ZERO).atMost(SOON).until(this::leaderNow, id -> id != 0);
  }

  public int leaderNow() {
    return open.entrySet().stream()
        .filter(e -> leads(e.getValue()))
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse(0);
  }

  private static boolean leads(Node node) {
    Replica replica = node.host.replica(GROUP);
    return replica != null && replica.isLeaderReady();
  }

  /** Increments the count through the current leader. Returns the count. */
  public long count() throws Exception {
    Replica replica = node(leader()).host.replica(GROUP);
    if (replica == null) {
      throw new IllegalStateException("the leader has gone");
    }
    return replica
        .propose(ByteString.copyFromUtf8("one more"))
        .get(SOON.toSeconds(), TimeUnit.SECONDS)
        .asReadOnlyByteBuffer()
        .getLong();
  }

  public List<String> members() {
    return node(leader()).host.members().of(GROUP).stream().sorted().toList();
  }

  /** Replaces one member with another, as the repair does. Retries until it succeeds. */
  public void replace(String gone, String by) {
    await()
        .atMost(SOON)
        .until(() -> {
          var unused =
              node(leader())
                  .host
                  .members()
                  .replace(GROUP, gone, by)
                  .handle((done, fault) -> fault == null)
                  .get(SOON.toSeconds(), TimeUnit.SECONDS);
          return members().contains(by);
        });
  }

  @Override
  public void close() {
    open.values().forEach(Node::close);
  }
}
