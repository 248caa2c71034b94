package io.flotilla.nodes.released;

import io.flotilla.node.core.log.CarriedPartitions;
import io.flotilla.node.core.log.KeyPrefix;
import io.flotilla.node.core.log.RowKind;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.Store;
import io.flotilla.node.store.View;
import io.flotilla.node.store.rocks.RocksSettings;
import io.flotilla.node.store.rocks.RocksStore;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * An unpacked archive. Its name lists the releases that its cluster ran, in order. It has no CA,
 * which would expire; each reader creates one.
 *
 * <ul>
 *   <li>{@code cluster}: the folders of three secured nodes, as a kill has left them
 *   <li>{@code bucket}: their backup, with evicted events; from 0.2.0 on
 *   <li>{@code standby}: a node that was stopped while it imported that backup; from 0.2.0 on
 *   <li>{@code cluster.txt}, {@code bucket.txt}, {@code standby.txt}: the {@link Content} that the
 *       release has read from a copy of each
 *   <li>{@code token.txt}, {@code retry.txt}: a user's token, and the last request of its producer
 *   <li>{@code up}: the file {@code cluster.json} of {@code flotilla up}
 * </ul>
 */
record Archive(Path dir) {
  static final Path ALL = Path.of("src/test/released");

  /** Nodes store their bucket's absolute path. This one is the same on every Linux machine. */
  static final String BUCKET_URL = "/proc/self/cwd/bucket";

  /** The writer's first port. Tests use others, so nothing answers at the stored addresses. */
  static final int FIRST_PORT = 14_105;

  /** Keeps the content from expiring. */
  static final Map<String, String> SETTINGS =
      Map.of(
          "topics.retention-time", "-1",
          "groups.offset-retention", "36500d",
          "topics.cleanup-interval", "100ms",
          "partitions.groups-per-node", "3");

  static Archive unpack(String name, Path into) throws IOException {
    try (FileSystem zip = FileSystems.newFileSystem(ALL.resolve(name + ".zip"))) {
      copy(zip.getPath("/"), into);
    }
    return new Archive(into);
  }

  void pack(String name) throws IOException {
    Path file = Files.createDirectories(ALL).resolve(name + ".zip");
    try (FileSystem zip = FileSystems.newFileSystem(file, Map.of("create", "true"))) {
      copy(dir, zip.getPath("/"));
    }
  }

  /** Leaves out RocksDB's library and its log of messages, which no node reads. */
  static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> paths = Files.walk(from)) {
      for (Path path : paths.toList()) {
        String name = from.relativize(path).toString();
        if (name.contains("/native") || name.contains("/store/LOG")) {
          continue;
        }
        if (Files.isDirectory(path)) {
          Files.createDirectories(to.resolve(name));
        } else {
          Files.copy(path, to.resolve(name));
        }
      }
    }
  }

  Path resolve(String name) {
    return dir.resolve(name);
  }

  String text(String name) throws IOException {
    return Files.readString(resolve(name + ".txt"));
  }

  List<String> recorded(String part) throws IOException {
    return text(part).lines().toList();
  }

  /** A node's rows as of its last flush. */
  Store flushed(String node) throws IOException {
    return RocksStore.openReadOnly(resolve(node).resolve("store"), RocksSettings.defaults());
  }

  /** The kinds of which a store has flushed rows. */
  Set<RowKind> rowKinds() throws IOException {
    Set<RowKind> found = EnumSet.noneOf(RowKind.class);
    for (String node : List.of("cluster/node-1", "standby/node-1")) {
      try (Store store = flushed(node)) {
        for (List<PartitionId> partitions : CarriedPartitions.all(store).values()) {
          Stream.of(RowKind.values())
              .filter(kind -> partitions.stream().anyMatch(id -> hasRows(store, id, kind)))
              .forEach(found::add);
        }
      }
    }
    return found;
  }

  private static boolean hasRows(Store store, PartitionId id, RowKind kind) {
    try (View.Cursor rows = kind.scan(store, KeyPrefix.of(store, id))) {
      return rows.next();
    }
  }
}
