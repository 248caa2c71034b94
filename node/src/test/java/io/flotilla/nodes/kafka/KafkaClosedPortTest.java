package io.flotilla.nodes.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.nodes.fixture.SecuredNodes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node without a Kafka port does not pay for the listener. */
@Tag("long")
class KafkaClosedPortTest {

  /** Runs in a process of its own, since other tests have loaded the classes. */
  public static void main(String[] args) throws Exception {
    try (SecuredNodes nodes = SecuredNodes.of(1, Path.of(args[0]))) {
      nodes.flotilla("topic", "create", "orders");
      nodes.flotilla("user", "create", "billing");
    }
    System.exit(0);
  }

  @Test
  void noClassOfTheListenerIsLoaded(@TempDir Path dir) throws Exception {
    Path output = dir.resolve("output");
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    ProcessBuilder command =
        new ProcessBuilder(
            java,
            "-verbose:class",
            "-XX:TieredStopAtLevel=1",
            getClass().getName(),
            dir.toString());
    command.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    Process node = command.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    try {
      assertThat(node.waitFor(2, TimeUnit.MINUTES)).isTrue();
      assertThat(node.exitValue()).isZero();
    } finally {
      node.destroyForcibly();
    }

    List<String> loaded = Files.readAllLines(output);
    assertThat(loaded.stream().filter(line -> line.contains(" io.flotilla.node.security.Scram ")))
        .isNotEmpty();
    assertThat(
            loaded.stream().filter(line -> line.matches(".* io\\.flotilla\\.(node\\.)?kafka\\..*")))
        .isEmpty();
  }
}
