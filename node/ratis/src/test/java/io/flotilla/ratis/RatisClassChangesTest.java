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
          entry("grpc.server.GrpcLogAppender", "1e9505ae"),
          entry("grpc.server.GrpcServerProtocolClient", "e41c8bd6"),
          entry("grpc.server.GrpcServicesImpl", "bc21084f"),
          entry("server.impl.FollowerInfoImpl", "db7abd03"),
          entry("server.impl.FollowerState", "63a1882c"),
          entry("server.impl.LeaderStateImpl", "ba1d299d"),
          entry("server.impl.RaftServerImpl", "035650fc"),
          entry("server.impl.RoleInfo", "342fcce3"),
          entry("server.impl.ServerState", "14f09bcd"),
          entry("server.impl.SnapshotInstallationHandler", "e83c79e0"),
          entry("server.raftlog.segmented.BufferedWriteChannel", "8ac17645"),
          entry("server.raftlog.segmented.LogSegment", "24b43f02"),
          entry("server.raftlog.segmented.SegmentedRaftLog", "0a0870a9"),
          entry("server.raftlog.segmented.SegmentedRaftLogOutputStream", "9aa4702c"),
          entry("server.raftlog.segmented.SegmentedRaftLogWorker", "aa206ec0"),
          entry("util.AtomicFileOutputStream", "2bd3debb"),
          entry("util.PeerProxyMap", "927ac386"),
          entry("util.PureJavaCrc32C", "d465ef2e"));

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
