package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.client.FlotillaClient;
import io.flotilla.cluster.harness.Typed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code flotilla up} with the variables of the image lets neither strangers nor accounts in. */
class ReachableUpTest {

  @Test
  void theClusterSecuresItselfAndItsFiles(@TempDir Path folder) throws IOException {
    Map<String, String> image =
        Map.of(
            "FLOTILLA_GRPC_HOST", "0.0.0.0",
            "FLOTILLA_HTTP_HOST", "0.0.0.0",
            "FLOTILLA_HTTP_CONSOLE_ACTIONS", "true",
            "FLOTILLA_JAVA_OPTS", System.getProperty("flotilla.node.java-opts", ""),
            "XDG_CONFIG_HOME", folder.resolve("config").toString());
    String command = "bash -c 'umask 022; exec flotilla up --nodes 1 --base-port 0 --data d'";
    try (Typed up = Typed.in(folder, image, command)) {
      String server = up.awaitLine("ready: ", SOON).substring("ready: ".length());
      assertThat(up.awaitLine("console: ", SOON)).contains("https://");
      try (FlotillaClient stranger = FlotillaClient.builder(server).useSavedLogin(false).build()) {
        assertThatThrownBy(() -> stranger.admin().describeCluster(true))
            .hasMessageContaining("encrypted connections only");
      }
    }
    try (Stream<Path> files = Files.walk(folder.resolve("d"))) {
      assertThat(files)
          .contains(folder.resolve("d/node-1/data/store/CURRENT"))
          .allSatisfy(file ->
              assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                  .as("%s", file)
                  .endsWith("------"));
    }
  }
}
