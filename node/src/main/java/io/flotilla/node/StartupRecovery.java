package io.flotilla.node;

import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.config.NodeConfig;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.MetadataReader;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.raft.disk.RaftGroupFolders;
import io.flotilla.node.raft.disk.RaftGroupRows;
import io.flotilla.node.raft.group.AddressBook;
import io.flotilla.node.raft.group.DamagedReplica;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.router.MetadataCopyFile;
import io.flotilla.node.router.PeerChannels;
import io.flotilla.node.store.CorruptStoreException;
import io.flotilla.node.store.Store;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.node.store.rocks.RocksFault;
import io.flotilla.node.store.rocks.RocksSettings;
import io.flotilla.node.store.rocks.RocksStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the store, and checks the Raft logs for damage before any replica votes. A node whose disk
 * lost confirmed entries takes a new peer name, which has no vote. It moves damaged data aside and
 * keeps the rest. The Raft groups then add it again and send it what it lacks. It refuses to start
 * when no other node has that data. Runs on the starting thread, and waits for most other nodes
 * before it changes anything.
 *
 * <p>The name comes first and what marks the damage goes last, so a crash between two steps has
 * everything done again at the next start.
 */
final class StartupRecovery {

  private static final Logger LOG = LoggerFactory.getLogger(StartupRecovery.class);

  /** With fewer members, the others are no majority without this node. */
  private static final int MEMBERS_MIN = 3;

  private final NodeConfig config;
  private final RocksSettings settings;
  private final BiConsumer<String, Throwable> fatal;
  private final IdentityFile identityFile;
  private final AddressBook addresses;
  private final PeerChannels channels;
  private final RaftGroupFolders folders;
  private final MetadataCopyFile copy;
  private final Path storeDir;
  private final Path aside;
  private NodeIdentity identity;

  /**
   * @param fatal told when the store must not go on
   */
  StartupRecovery(
      NodeConfig config,
      RocksSettings settings,
      IdentityFile identityFile,
      AddressBook addresses,
      PeerChannels channels,
      BiConsumer<String, Throwable> fatal) {
    this.config = config;
    this.settings = settings;
    this.fatal = fatal;
    this.identityFile = identityFile;
    this.addresses = addresses;
    this.channels = channels;
    this.folders = new RaftGroupFolders(config.dir().resolve("raft"));
    this.copy = new MetadataCopyFile(config.dir());
    this.storeDir = config.dir().resolve("store");
    this.aside = config.dir().resolve("damaged");
    this.identity =
        Bootstrap.checked(identityFile.open(config.id()), config.nodes(), !config.join().isEmpty());
  }

  /** Who this node is, after {@link #openStore}. */
  NodeIdentity identity() {
    return identity;
  }

  /** The store, when all that is left beside it can be trusted. */
  Store openStore() {
    Store store;
    try {
      store = open();
    } catch (CorruptStoreException e) {
      replaceStore(e);
      store = open();
    }
    try {
      List<DamagedReplica> damaged =
          identity.formed() ? folders.damaged(store, identity.peerId()) : List.of();
      if (!damaged.isEmpty()) {
        rebuild(damaged, store);
      }
      return store;
    } catch (IOException e) {
      store.close();
      throw new UncheckedIOException("the Raft logs in " + config.dir() + " cannot be read", e);
    } catch (RuntimeException e) {
      store.close();
      throw e;
    }
  }

  private Store open() {
    return RocksStore.open(storeDir, settings, fatal);
  }

  private void rebuild(List<DamagedReplica> damaged, Store store) throws IOException {
    for (DamagedReplica group : damaged) {
      LOG.error(
          "replica is damaged and will not vote; it will be rebuilt from the other nodes group={}:"
              + " {}",
          group.group(),
          group.what());
    }
    MetadataImage known = copy.orNewer(MetadataReader.open(store));
    requireOthers(known, damaged.get(0).what());
    takeAnotherName(known, damaged.get(0).what());
    List<Long> groups = damaged.stream().map(DamagedReplica::group).toList();
    keepOnly(groups);
    for (long group : groups) {
      folders.setAside(group, aside);
    }
    try (WriteBatch batch = store.newBatch()) {
      groups.forEach(group -> RaftGroupRows.drop(group, batch));
      store.commit(batch);
    }
    store.flush();
    folders.forget(groups);
  }

  /** What was put aside earlier has been looked at, or never will be: only the newest is kept. */
  private void keepOnly(List<Long> groups) throws IOException {
    if (Files.isDirectory(aside)) {
      try (Stream<Path> older = Files.list(aside)) {
        for (Path folder : older.toList()) {
          if (groups.stream().noneMatch(group -> RaftGroupFolders.isOf(folder, group))) {
            RaftGroupFolders.delete(folder);
          }
        }
      }
    }
  }

  /** All groups are in one store: without it none of them has anything that its log had purged. */
  private void replaceStore(CorruptStoreException damage) {
    if (!identity.formed()) {
      throw damage;
    }
    LOG.error(
        "the store is damaged; all replicas here will be rebuilt from the other nodes", damage);
    String what = String.valueOf(damage.getMessage());
    takeAnotherName(requireOthers(what), what);
    try {
      List<Long> groups = folders.onDisk();
      keepOnly(groups);
      for (long group : groups) {
        folders.setAside(group, aside);
      }
      Files.createDirectories(aside);
      Files.move(storeDir, aside.resolve("store"));
      folders.forget(groups);
    } catch (IOException e) {
      throw new UncheckedIOException("what is damaged in " + config.dir() + " cannot be moved", e);
    }
  }

  /** As far as what is left of the store tells which groups are here; answers its metadata. */
  private MetadataImage requireOthers(String what) {
    try (Store left = RocksStore.openGivenUp(storeDir, settings)) {
      MetadataImage known = copy.orNewer(MetadataReader.open(left));
      requireOthers(known, what);
      return known;
    } catch (CorruptStoreException | RocksFault e) {
      LOG.warn("could not read the list of Raft groups from the damaged store", e);
      MetadataImage known = copy.orNewer(MetadataImage.EMPTY);
      requireOthers(known, what);
      return known;
    }
  }

  private void requireOthers(MetadataImage image, String what) {
    for (RaftGroupInfo group : image.groups().values()) {
      if (group.nodeIds().contains(identity.nodeId())) {
        require(group.group(), group.peers().size(), what);
      }
    }
  }

  /** From here on nothing of this node votes; durable before anything is removed. */
  private void takeAnotherName(MetadataImage known, String what) {
    List<ClusterNode> nodes = Bootstrap.nodes(config, known);
    require(RaftGroupIds.METADATA, nodes.size(), what);
    try {
      new Bootstrap(identity, nodes, addresses, channels).awaitOthers();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for the other nodes", e);
    }
    String before = identity.peerId();
    identity = identity.withIncarnation(IdentityFile.newIncarnation());
    identityFile.write(identity);
    LOG.warn("node continues as a new member peer={} was={}", identity.peerId(), before);
  }

  private void require(long group, int members, String what) {
    if (members < MEMBERS_MIN) {
      throw new IllegalStateException(
          "the data in "
              + config.dir()
              + " is damaged ("
              + what
              + "), and group "
              + group
              + " has too few members, "
              + members
              + ", for the others to give back what this node would drop."
              + " Keep this folder: other nodes cannot replace what it holds");
    }
  }
}
