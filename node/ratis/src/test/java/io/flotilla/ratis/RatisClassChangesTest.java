package io.flotilla.ratis;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fails when Ratis changes a class that we replace or open, or a class whose fault no short test
 * reproduces. It does not show whether a fault is fixed. Its message names the faults to review.
 */
class RatisClassChangesTest {

  private static final Path PAGE = Path.of("../../docs/internals/ratis.md");
  private static final String RATIS = "org.apache.ratis.";
  private static final Map<String, String> REVIEWED =
      Map.ofEntries(
          entry("grpc.server.GrpcLogAppender", "4deac2b1"),
          entry("grpc.server.GrpcServerProtocolClient", "16e5cea0"),
          entry("grpc.server.GrpcServicesImpl", "fa2a20a6"),
          entry("server.impl.FollowerInfoImpl", "9c1e17c0"),
          entry("server.impl.FollowerState", "1502102a"),
          entry("server.impl.LeaderStateImpl", "571f3f5a"),
          entry("server.impl.RaftServerImpl", "e9b29894"),
          entry("server.impl.RoleInfo", "9cd480c5"),
          entry("server.impl.ServerState", "2f88858e"),
          entry("server.impl.SnapshotInstallationHandler", "72b0a051"),
          entry("server.raftlog.segmented.BufferedWriteChannel", "a7094b93"),
          entry("server.raftlog.segmented.LogSegment", "cccb9b4b"),
          entry("server.raftlog.segmented.SegmentedRaftLog", "bbb7a595"),
          entry("server.raftlog.segmented.SegmentedRaftLogOutputStream", "d4bc8bf0"),
          entry("server.raftlog.segmented.SegmentedRaftLogWorker", "49b9b9eb"),
          entry("util.AtomicFileOutputStream", "77ab1183"),
          entry("util.PeerProxyMap", "b1efe27f"),
          entry("util.PureJavaCrc32C", "708702ce"));

  /** A patched class without a checksum fails the test. */
  static Stream<String> classes() {
    Stream<String> patched =
        PatchedClasses.names().stream()
            .map(name -> name.substring(RATIS.length()).replaceFirst("\\$.*", ""));
    return Stream.concat(patched, REVIEWED.keySet().stream()).distinct().sorted();
  }

  @ParameterizedTest
  @MethodSource("classes")
  void theClassIsUnchangedSinceItWasReviewed(String name) throws IOException {
    List<String> faults = faults(name.substring(name.lastIndexOf('.') + 1));
    assertThat(faults).as("faults in %s that name %s under Read", PAGE, name).isNotEmpty();

    assertThat(checksum(name))
        .as(
            "Ratis changed %s. Read it for these faults of %s: %s. Remove the patches that are no"
                + " longer needed, and copy fixes into a replaced class. Then update the checksum",
            name, PAGE, faults)
        .isEqualTo(REVIEWED.get(name));
  }

  /** The first cells of the table rows that name the class after "Read". */
  private static List<String> faults(String type) throws IOException {
    return Files.readAllLines(PAGE).stream()
        .filter(row -> row.matches("\\|.*\\bRead\\b.*`" + type + "[`.].*"))
        .map(row -> '"' + row.split("\\|", 3)[1].strip() + '"')
        .toList();
  }

  /** Of the original class and its nested classes. */
  private static String checksum(String name) throws IOException {
    String files = (RATIS + name).replace('.', '/') + "(\\$.*)?\\.class";
    CRC32 crc = new CRC32();
    for (Path path : OriginalRatis.JARS) {
      try (JarFile jar = new JarFile(path.toFile())) {
        List<JarEntry> classes =
            jar.stream()
                .filter(entry -> entry.getName().matches(files))
                .sorted(Comparator.comparing(JarEntry::getName))
                .toList();
        for (JarEntry entry : classes) {
          try (InputStream in = jar.getInputStream(entry)) {
            crc.update(in.readAllBytes());
          }
        }
      }
    }
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }
}
