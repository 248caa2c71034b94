package io.flotilla.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.Tools;
import io.flotilla.cluster.harness.Typed;
import io.flotilla.node.config.FreePorts;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the commands of docs/kafka/index.md. Only the ports are changed. */
@Tag("long")
class KafkaFirstEventTest {
  private static final Duration STEP_MAX = Duration.ofMinutes(1);

  private final int kafkaPort = FreePorts.takeInARow(6);
  private final Map<String, String> environment =
      Map.of(
          "FLOTILLA_JAVA_OPTS",
          System.getProperty("flotilla.node.java-opts", ""),
          "FLOTILLA_BASE_PORT",
          "" + (kafkaPort + 3),
          "FLOTILLA_SERVER",
          "localhost:" + (kafkaPort + 3));

  @Test
  void kcatWritesTheFirstEventAndBothKindsOfClientReadIt() throws Exception {
    Tools.assume("kcat", "kcat -V");
    String page =
        Files.readString(NodeProcess.home().resolve("docs/kafka/index.md"))
            .replace(":9092", ":" + kafkaPort);
    List<String> commands = first("(?s)```sh\n(.*?)```", page).lines().toList();
    assertThat(commands).hasSize(3);

    try (Typed up = Typed.in(NodeProcess.home(), environment, commands.get(0))) {
      up.awaitLine(first("`(kafka: .*?)`", page), STEP_MAX);
      run(commands.get(1));

      assertThat(run(commands.get(2))).contains("Bruno followed you.");
      assertThat(run(first("`(kcat .*?)`", page))).contains("Bruno followed you.");
    }
  }

  private static String first(String regex, String page) {
    return Pattern.compile(regex).matcher(page).results().findFirst().orElseThrow().group(1);
  }

  private String run(String command) {
    try (Typed typed = Typed.in(NodeProcess.home(), environment, command)) {
      assertThat(typed.awaitEnd(STEP_MAX)).as(typed::said).isZero();
      return typed.said();
    }
  }
}
