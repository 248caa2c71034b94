package io.flotilla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A configuration is validated without starting a node, and without using data or ports. */
final class NodeCommandTest {

  private static final String THREE =
      """
      node: {dir: %s}
      cluster:
        nodes: ["1@a:9095:9097", "2@b:9095:9097", "3@c:9095:9097"]
      topics: {retention-time: 3d}
      """;

  @TempDir Path folder;

  private CommandLineRun check(Map<String, String> environment, String yaml, String... more)
      throws IOException {
    Path file = Files.writeString(folder.resolve("node.yaml"), yaml);
    String[] words = {"node", "--config", file.toString(), "--check"};
    String[] all = Arrays.copyOf(words, words.length + more.length);
    System.arraycopy(more, 0, all, words.length, more.length);
    Map<String, String> open = new HashMap<>(environment);
    open.put("FLOTILLA_SECURITY_MODE", "none");
    return CommandLineRun.with(open, "", all);
  }

  @Test
  void aGoodConfigurationIsFineAndSaysWhatTheNodeWouldBe() throws IOException {
    Path data = folder.resolve("data");

    CommandLineRun run = check(Map.of("FLOTILLA_NODE_ID", "2"), THREE.formatted(data));

    assertThat(run.err()).isEmpty();
    assertThat(run.exitCode()).isZero();
    assertThat(run.out().lines().toList())
        .contains(
            "the configuration is fine: " + folder.resolve("node.yaml"),
            "node      2 of 1@a:9095:9097, 2@b:9095:9097, 3@c:9095:9097",
            "setting   node.id = 2 (FLOTILLA_NODE_ID)",
            "setting   topics.retention-time = 3d (line 4)")
        .anyMatch(line -> line.matches("memory    .*: heap .* direct .* store .*"));
    assertThat(data).as("nothing was begun").doesNotExist();
  }

  @Test
  void theSameResultIsAvailableAsJson() throws IOException {
    CommandLineRun run =
        check(
            Map.of("FLOTILLA_NODE_ID", "2", "FLOTILLA_NODE_RACK", "zone-a"),
            THREE.formatted("d") + "memory: {store: 64MiB, raft-cache: 100GiB}",
            "-o",
            "json");

    JsonNode json = JsonMapper.shared().readTree(run.out());
    assertThat(json.path("node").asInt()).isEqualTo(2);
    assertThat(json.path("rack").asString()).isEqualTo("zone-a");
    assertThat(json.path("nodes")).hasSize(3);
    assertThat(json.path("settings"))
        .anySatisfy(one -> {
          assertThat(one.path("key").asString()).isEqualTo("memory.store");
          assertThat(one.path("value").asString()).isEqualTo("64MiB");
          assertThat(one.path("origin").asString()).isEqualTo("line 5");
        });
    assertThat(json.path("memory").path("store_bytes").asLong()).isEqualTo(64 << 20);
    assertThat(json.path("memory").path("heap_bytes").asLong())
        .isEqualTo(Runtime.getRuntime().maxMemory());
    assertThat(json.path("warnings"))
        .as("what does not fit is said, and does not forbid the start")
        .anySatisfy(one -> assertThat(one.asString()).contains("memory.raft-cache", "raise -Xmx"));
  }

  @Test
  void everyErrorIsReportedWithItsLocationAndNothingIsStarted() throws IOException {
    CommandLineRun run =
        check(
            Map.of("FLOTILLA_NODE_ID", "2"), THREE.formatted("d") + "topics.retention-byts: 1GiB");

    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.out()).isEmpty();
    assertThat(run.err())
        .contains("no node can start with " + folder.resolve("node.yaml"))
        .contains(
            "topics.retention-byts is not a setting;"
                + " did you mean topics.retention-bytes? (line 5)");
    assertThat(check(Map.of(), "node: {id: 4").err()).contains("not readable as YAML", "line 1");
    assertThat(check(Map.of(), "node: {id: 4, dir: d}\ncluster.nodes: 1@a:1:2").err())
        .contains("node.id is 4, which is not in cluster.nodes (line 1)");
  }

  /** Use case: data folder owned by another user. */
  @Test
  void aDataFolderThatCannotBeWrittenToIsNamedWithWhatToDo() throws IOException {
    Path file = Files.writeString(folder.resolve("data"), "no folder");
    assertThat(check(Map.of("FLOTILLA_NODE_ID", "2"), THREE.formatted(file)).err())
        .contains("node.dir: " + file + " is not a folder: remove it, or use another path");
    assertThat(CommandLineRun.of("up", "--data", file.toString()).err())
        .contains("cannot use " + file)
        .doesNotContain("INTERNAL");
  }

  @Test
  void aMissingFileIsAUsageError() {
    CommandLineRun run =
        CommandLineRun.of("node", "--config", folder.resolve("no.yaml").toString(), "--check");
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("there is no such file");
  }
}
