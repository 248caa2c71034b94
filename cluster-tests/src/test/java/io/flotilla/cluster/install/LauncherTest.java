package io.flotilla.cluster.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.flotilla.cluster.harness.Build;
import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.Script;
import io.flotilla.node.config.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The start script works with the Java and the JAVA_TOOL_OPTIONS that a machine has. */
@Tag("long")
class LauncherTest {
  @TempDir Path folder;

  /** Version managers and macOS have such a wrapper. It has no release file. */
  @Test
  void theVersionOfAWrappedJavaIsFoundAfterItsNoteOnOptions() {
    assertPrintsVersion(
        """
        mkdir bin
        printf '#!/bin/sh\\nexec "%s/bin/java" "$@"\\n' "$JAVA_HOME" >bin/java
        chmod +x bin/java
        JAVA_HOME=$PWD JAVA_TOOL_OPTIONS='-Dagent="7"' "$0" --version
        """);
  }

  @Test
  void aCommandStartsThoughTheMachineNamesAnotherGarbageCollector() {
    assertPrintsVersion(
        """
        for collector in G1 Parallel Z; do
          JAVA_TOOL_OPTIONS=-XX:+Use${collector}GC "$0" --version
        done
        """);
  }

  @Test
  void aCommandStartsThoughTheMachineSetsClassDataSharing() {
    Build.prepare();
    assertPrintsVersion("JAVA_TOOL_OPTIONS=-Xshare:off \"$0\" --version");
  }

  @Test
  void anOlderJavaGetsOneLine() {
    String java17 = System.getProperty("flotilla.java17", "");
    assumeFalse(java17.isEmpty(), "set flotilla.java17 to the home of a JDK 17");

    Script.Result result = run("JAVA_HOME='" + java17 + "' \"$0\" up --dev");

    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.output().lines())
        .singleElement(STRING)
        .matches("error: Flotilla needs Java 25 or newer, but .*/java is 17.*; set JAVA_HOME .*");
  }

  /** With AOTMode=on, Java does not start unless it can use the cache. */
  @Test
  void aNodeAndACommandStartFromTheirCachesWithoutAWarningOfJava() throws IOException {
    Build.prepare();
    List<Integer> ports = FreePorts.take(2);
    Files.writeString(
        folder.resolve("node.yaml"),
        """
        node: {id: 1, dir: data}
        cluster.nodes: ["1@127.0.0.1:%d:%d"]
        security.mode: none
        """
            .formatted(ports.get(0), ports.get(1)));

    Script.Result result =
        run(
            """
            export FLOTILLA_JAVA_OPTS='-XX:AOTMode=on -Xlog:aot*=warning'
            "$0" node --config node.yaml >log 2>&1 &
            trap 'kill $! || true; wait; cat log' EXIT
            export JAVA_TOOL_OPTIONS=-XX:AOTMode=on
            "$0" cluster health --wait --timeout 2m -s 127.0.0.1:%d
            """
                .formatted(ports.get(0)));

    assertThat(result.exitCode()).as(result.output()).isZero();
    assertThat(result.output())
        .contains("settings from node.yaml")
        .doesNotContain("WARNING:", "VM warning", "[warning]", "[error");
    assertThat(Build.nodeCache()).exists();
  }

  private void assertPrintsVersion(String lines) {
    Script.Result result = run(lines);

    assertThat(result.exitCode()).as(result.output()).isZero();
    assertThat(result.lastLine()).startsWith("flotilla ");
  }

  private Script.Result run(String lines) {
    String script = NodeProcess.home().resolve("flotilla").toString();
    return Script.in(folder).run(Duration.ofMinutes(5), "bash", "-ec", lines, script);
  }
}
