package io.flotilla.nodes.released;

import static io.flotilla.nodes.released.Calls.eventually;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cli.Main;
import io.flotilla.node.core.log.RowKind;
import io.flotilla.proto.v1.BackupServiceGrpc;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Lets a release write an {@link Archive}; CONTRIBUTING.md has the command. The property names the
 * release's folder, with its jars in {@code lib}. With two folders, separated by a comma, the
 * cluster begins on the first release and is upgraded to the second. Needs Linux. The nodes log to
 * {@code target/archive-writer.log}.
 */
@EnabledIfSystemProperty(named = "flotilla.archive", matches = ".+")
class ArchiveWriter {
  private final List<Path> releases =
      Stream.of(System.getProperty("flotilla.archive", "").split(",", -1)).map(Path::of).toList();
  private final Path release = releases.getLast();

  @TempDir Path work;

  @Test
  void write() throws Exception {
    String name =
        releases.stream().map(one -> "" + one.getFileName()).collect(Collectors.joining("-"));
    assertThat(Archive.ALL.resolve(name + ".zip")).as("an archive never changes").doesNotExist();
    Archive archive = new Archive(Files.createDirectories(work.resolve("archive")));
    writeCluster(archive);
    record(archive, "cluster", 3, Content::of);
    if (Files.exists(archive.resolve("bucket"))) {
      writeStandby(archive);
      assertThat(archive.rowKinds()).as("extend Scenario").contains(RowKind.values());
      record(archive, "standby", 1, Content::ofPromoted);
      record(archive, "bucket", 1, Content::ofRestored);
    }
    writeUp(archive);
    archive.pack(name);
  }

  private void writeCluster(Archive archive) throws Exception {
    try (ReleasedNodes nodes = new ReleasedNodes(archive, "cluster", 3)) {
      Calls admin = nodes.start(releases.getFirst(), Map.of());
      String token = Scenario.basics(admin);
      Files.writeString(archive.resolve("token.txt"), token);
      Files.writeString(archive.resolve("retry.txt"), Scenario.numbered(admin.as(token)));
      if (releases.size() > 1) {
        nodes.stop();
        admin = nodes.start(release, Map.of());
        Scenario.upgrade(admin);
      }
      if (Scenario.level(admin) >= Scenario.TRANSACTIONS_LEVEL) {
        Scenario.features(admin);
        killDuringALargeEvent(archive, nodes, admin);
        nodes.start(release, Map.of());
      }
      nodes.stop();
      Scenario.unflushed(nodes.start(release, Map.of()));
    }
  }

  /** Leaves rows with the first pieces of a command. */
  private static void killDuringALargeEvent(Archive archive, ReleasedNodes nodes, Calls admin) {
    Scenario.create(admin, "torn", 1, "message_bytes_max: 16000000 compress: false backup: false");
    var publishing =
        CompletableFuture.runAsync(() -> Scenario.publishLarge(admin, "torn", "k", 10_000_000));
    eventually()
        .pollInterval(Duration.ofMillis(1))
        .until(
            () -> publishing.isDone() || hasPieces(archive.resolve("cluster/node-1/raft/groups")));
    nodes.kill();
    assertThat(publishing).failsWithin(Duration.ofMinutes(1));
  }

  /** Whether a log has the first two pieces. Its size does not tell, as Ratis pads it. */
  private static boolean hasPieces(Path groups) throws IOException {
    try (Stream<Path> files = Files.walk(groups)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        try (RandomAccessFile log = new RandomAccessFile(file.toFile(), "r")) {
          log.seek(600_000);
          if (log.read() == 'x') {
            return true;
          }
        }
      }
    }
    return false;
  }

  /** A standby creates its coordinators between staging its first point and applying it. */
  private void writeStandby(Archive archive) throws IOException {
    File groups = archive.resolve("standby/node-1/raft/groups").toFile();
    try (ReleasedNodes nodes = new ReleasedNodes(archive, "standby", 1)) {
      nodes
          .start(release, Map.of("partitions.groups-per-node", "1"))
          .call(
              BackupServiceGrpc.getRestoreClusterMethod(),
              "follow: true source {url: '" + Archive.BUCKET_URL + "'}");
      eventually()
          .pollInterval(Duration.ofMillis(1))
          .until(() -> requireNonNull(groups.list()).length > 2); // The metadata, and the topics.
      nodes.kill();

      // Without the bucket, it only replays its log, and then flushes the rows.
      Path away = Files.move(archive.resolve("bucket"), work.resolve("away"));
      Calls admin = nodes.start(release, Map.of());
      eventually().until(() -> !Content.restores(admin).getFirst().getObstacle().isEmpty());
      nodes.stop();
      Files.move(away, archive.resolve("bucket"));
    }
  }

  /** Lets the release read a copy of one part. */
  private void record(Archive archive, String part, int size, Function<Calls, List<String>> read)
      throws IOException {
    Archive copy = new Archive(work.resolve("copy-of-" + part));
    Archive.copy(archive.dir(), copy.dir());
    try (ReleasedNodes nodes = new ReleasedNodes(copy, part.replace("bucket", "empty"), size)) {
      Files.write(archive.resolve(part + ".txt"), read.apply(nodes.start(release, Map.of())));
    }
  }

  /** The other files of {@code flotilla up} have absolute paths, and each start replaces them. */
  private void writeUp(Archive archive) throws IOException {
    Path plan = work.resolve("up/cluster.json");
    Process up =
        ReleasedNodes.run(
            release,
            archive,
            Map.of("base-port", "" + Archive.FIRST_PORT),
            Main.class.getName(),
            "up",
            "--data=../up");
    try {
      eventually().until(() -> Files.exists(work.resolve("up/node-3/pid")));
    } finally {
      up.destroy(); // It stops its nodes.
      up.onExit().join();
    }
    Files.copy(plan, Files.createDirectory(archive.resolve("up")).resolve("cluster.json"));
  }
}
