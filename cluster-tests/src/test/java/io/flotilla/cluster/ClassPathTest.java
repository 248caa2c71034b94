package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.Build;
import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.Script;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.workload.Verdict;
import io.flotilla.cluster.workload.Workload;
import io.flotilla.node.config.FreePorts;
import io.flotilla.node.core.Seeds;
import java.io.BufferedOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * An application that embeds a node decides the order of the class path, or merges all jars. The
 * node must then run with the patched Ratis classes, or not at all. It checks them at each start.
 */
@Tag("long")
class ClassPathTest {
  /**
   * From this build's cache, Java would take our classes despite another class path. Without any
   * cache, it would load its own classes slowly. So this option selects the cache of the JDK.
   */
  static final String JDK_CACHE =
      "-XX:AOTCache=" + Path.of(System.getProperty("java.home"), "lib/server/classes.jsa");

  /** Merging would take seconds longer with these native libraries of other platforms. */
  private static final Pattern FOREIGN =
      Pattern.compile(".*(\\.dll|musl|ppc64|s390x|riscv|linux32).*");

  private static final String QUICK = "-XX:TieredStopAtLevel=1";

  @TempDir Path folder;

  @Test
  void aNodeRunsFromAFolderOfJars() {
    publishAndRead(Build.prepare().resolve("*").toString());
  }

  @Test
  void aNodeRunsFromAMergedJarInWhichOurJarsComeLast() throws IOException {
    try (Stream<Path> files = Files.list(Build.prepare())) {
      List<Path> jars =
          files
              .filter(file -> file.toString().endsWith(".jar"))
              .sorted(Comparator.comparing(ClassPathTest::isOurs))
              .toList();

      publishAndRead(merge(jars).toString());
    }
  }

  @Test
  void aNodeRefusesToStartIfAnOriginalRatisJarComesFirst() throws IOException {
    Path original = NodeProcess.home().resolve("node/ratis/target/original/ratis-server.jar");
    List<Integer> ports = FreePorts.take(2);
    Files.writeString(
        folder.resolve("node.yaml"),
        """
        node: {id: 1, dir: data}
        cluster.nodes: ["1@127.0.0.1:%d:%d"]
        security.mode: none
        """
            .formatted(ports.get(0), ports.get(1)));
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath = original + File.pathSeparator + Build.classPath();
    String main = "io.flotilla.launcher.NodeMain";

    Script.Result node =
        Script.in(folder).run(SOON, java, QUICK, "-cp", classPath, main, "--config", "node.yaml");

    assertThat(node.output())
        .containsPattern("node cannot start: .* comes from .*ratis-server.jar and lacks")
        .contains("Remove ratis-common, ratis-server and ratis-grpc from the class path");
    assertThat(node.exitCode()).isEqualTo(1);
  }

  /** Kafka's client does not declare what it needs for that. It rejects the token by itself. */
  @Test
  void theMigrationCheckCanReadAnOauthToken() throws IOException {
    // {"alg":"RS256"} and {"sub":"root"}
    Path token =
        Files.writeString(folder.resolve("token"), "eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJyb290In0.eA");
    Files.writeString(
        folder.resolve("login"),
        """
        security.protocol=SASL_PLAINTEXT
        sasl.mechanism=OAUTHBEARER
        sasl.login.callback.handler.class=%1$s.OAuthBearerLoginCallbackHandler
        sasl.jaas.config=%1$s.OAuthBearerLoginModule required;
        sasl.oauthbearer.token.endpoint.url=file:%2$s
        """
            .formatted("org.apache.kafka.common.security.oauthbearer", token));

    Script.Result check =
        Script.in(folder)
            .run(
                SOON,
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                QUICK,
                "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=file:" + token,
                "--class-path=" + Build.classPath(),
                "io.flotilla.cli.Main",
                "migrate",
                "check",
                "kafka.json",
                "--bootstrap-server=127.0.0.1:" + FreePorts.take(),
                "--command-config=login");

    assertThat(check.output()).contains("cannot read Kafka", "exp ");
  }

  private static void publishAndRead(String classPath) {
    List<String> java = List.of(JDK_CACHE, "-cp", classPath);
    try (TestCluster cluster = TestCluster.of(1).withJava(java).start()) {
      cluster.createTopic("orders", 1);
      long seed = Seeds.next("ClassPathTest");
      try (Workload workload = Workload.start(cluster.servers(), "orders", 1, seed)) {
        workload.awaitAcknowledged(500, SOON);
        Verdict.sound(cluster, workload);
      }
    }
  }

  private static boolean isOurs(Path jar) {
    return jar.getFileName().toString().startsWith("flotilla-");
  }

  /** The first file of each name wins. Service files are joined. */
  private Path merge(List<Path> jars) throws IOException {
    Path merged = folder.resolve("merged.jar");
    Set<String> written = new HashSet<>();
    Map<String, String> services = new HashMap<>();
    try (var out = new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(merged)))) {
      out.setLevel(Deflater.NO_COMPRESSION);
      for (Path path : jars) {
        try (ZipFile jar = new ZipFile(path.toFile())) {
          for (ZipEntry entry : Collections.list(jar.entries())) {
            String name = entry.getName();
            if (name.startsWith("META-INF/services/") && !entry.isDirectory()) {
              byte[] providers = jar.getInputStream(entry).readAllBytes();
              services.merge(
                  name, new String(providers, StandardCharsets.UTF_8) + "\n", String::concat);
            } else if (!FOREIGN.matcher(name).matches() && written.add(name)) {
              out.putNextEntry(new ZipEntry(name));
              jar.getInputStream(entry).transferTo(out);
            }
          }
        }
      }
      for (var service : services.entrySet()) {
        out.putNextEntry(new ZipEntry(service.getKey()));
        out.write(service.getValue().getBytes(StandardCharsets.UTF_8));
      }
    }
    return merged;
  }
}
