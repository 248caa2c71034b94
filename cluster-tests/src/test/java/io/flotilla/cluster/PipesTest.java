package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.Script;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.harness.Typed;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests the command line in shell pipelines, with readers that exit early and with slow readers.
 */
@Tag("long")
@Tag("alone") // It asserts a duration.
class PipesTest {
  /** The target is 200 ms. The rest is time for a process to exit on a busy machine. */
  private static final int MILLIS_AFTER_READER_MAX = 3_000;

  @RegisterExtension static final TestCluster cluster = TestCluster.of(1);

  @BeforeAll
  static void publish() {
    cluster.createTopic("numbers", 1);
    assertThat(shell("seq 1000 | ./flotilla publish numbers")).anyMatch(l -> l.contains("1,000"));
  }

  /** Runs a shell line, which must exit successfully by itself; returns its output. */
  private static List<String> shell(String line) {
    Script.Result result =
        Script.in(NodeProcess.home())
            .run(SOON, "bash", "-c", "export FLOTILLA_SERVER=" + cluster.servers() + "; " + line);
    assertThat(result.exitCode()).as(line + "\n" + result.output()).isZero();
    return result.lines();
  }

  private static String describe(String kind, String name) {
    return cluster.flotilla(kind, "describe", name, "-o", "json").succeeded().output();
  }

  private static long committed(String group) {
    String response = describe("group", group);
    return JsonMapper.shared().readTree(response).at("/partitions/0/committed").asLong();
  }

  /** Use case: subscribe --group g | head -3. */
  @Test
  void aMemberEndsWithItsReaderAndCommitsNothingThatWasNotRead() throws Exception {
    List<String> said =
        shell(
            "./flotilla subscribe numbers --group early -q --from earliest"
                + " | { head -n 3; date +%s%3N; }; date +%s%3N");
    assertThat(said).startsWith("1", "2", "3").hasSize(5);
    assertThat(Long.parseLong(said.get(4)) - Long.parseLong(said.get(3)))
        .as("milliseconds from the end of the reader to that of the command")
        .isLessThan(MILLIS_AFTER_READER_MAX);
    assertThat(committed("early")).isLessThanOrEqualTo(3);
  }

  @Test
  void eventsStillInThePipeOfASlowReaderAreNotCommitted() throws Exception {
    shell(
        "./flotilla subscribe numbers --group slow -q --from earliest"
            + " | while read -r n; do sleep 0.3; [[ $n == 4 ]] && exit; done; true");
    assertThat(committed("slow")).isBetween(1L, 4L);
  }

  @Test
  void maxCommitsAllItsEventsEvenIfTheReaderExitsAfterTheLast() throws Exception {
    String three = "./flotilla subscribe numbers --group three -q --from earliest --max 3";
    assertThat(shell(three + " | head -n 3")).containsExactly("1", "2", "3");
    assertThat(shell(three)).containsExactly("4", "5", "6");
    assertThat(committed("three")).isEqualTo(6);
  }

  /** Use case: umlauts under LC_ALL=C, and empty lines in ndjson. */
  @Test
  void nonAsciiTextAndLinesArriveUnchangedInAnyLocale() {
    cluster.createTopic("letters", 1);
    String typed = "--key $'M\\xc3\\xbcller' --value $'Gr\\xc3\\xbc\\xc3\\x9fe'";
    shell("LC_ALL=C ./flotilla publish letters " + typed);
    shell("LC_ALL=xx_XX.UTF-8 ./flotilla publish letters " + typed);
    shell(
        "printf '{\"value\":\"a\"}\\r\\n\\r\\n{\"value\":\"b\"}\\n\\n'"
            + " | ./flotilla publish letters --format ndjson");
    String read = "./flotilla subscribe letters --from earliest --until-end -o '{{key}} {{value}}'";
    assertThat(shell(read)).containsExactly("Müller Grüße", "Müller Grüße", " a", " b");
  }

  /**
   * Reported case: start a process with its standard input closed, so that the next file opened
   * takes its place. https://github.com/arangodb/arangodb/pull/11503
   */
  @Test
  void closedStandardInputIsNotMistakenForAnotherFile() {
    cluster.createTopic("closed", 1);
    assertThat(shell("! ./flotilla publish closed <&- 2>&1"))
        .anyMatch(line -> line.contains("cannot publish"));
    assertThat(shell("./flotilla subscribe closed --from earliest --until-end")).isEmpty();
  }

  /**
   * Reported case: start more consumers of a group than there are partitions, and wait for events.
   * https://github.com/reddit/baseplate.py/issues/475
   */
  @Test
  void aMemberWithoutPartitionsSaysSo() {
    try (Typed first = typed("flotilla subscribe numbers --group two --server ")) {
      first.awaitLine("assigned numbers-0", SOON);
      try (Typed second = typed("flotilla subscribe numbers --group two --server ")) {
        second.awaitLine("no partition is assigned to this reader", SOON);
        assertThat(first.stop(SOON)).isEqualTo(143);
        second.awaitLine("assigned numbers-0", SOON);
      }
    }
  }

  /** Use case: Ctrl-C in publish t file. */
  @Test
  void anInterruptedPublishReportsItsProgressAndWhereToResume() {
    cluster.createTopic("cut", 1);
    try (Typed publish =
        typed("flotilla publish cut --linger 1ms <(seq 5; exec sleep 60) --server ")) {
      Await.until(
          "five events are there", SOON, () -> describe("topic", "cut").contains("\"end\" : 5"));
      assertThat(publish.stop(SOON)).isEqualTo(143);
      assertThat(publish.said())
          .contains("publishing to \"cut\" was interrupted: 5 events published")
          .contains("publish from line 6 on: tail -n +6 ");
    }
  }

  /** Use case: cluster describe --watch, node restarted. */
  @Test
  void watchSurvivesANodeRestart() {
    try (Typed watch = typed("flotilla topic list --watch --server ")) {
      watch.awaitLine("[", SOON);
      cluster.kill(1);
      watch.awaitLine("note: the cluster does not answer, trying again", SOON);
      cluster.start(1);
      watch.awaitLine("note: the cluster answers again", SOON);
      assertThat(watch.isAlive()).isTrue();
    }
  }

  /** Use case: https.proxyHost in Java's options. */
  @Test
  void aConfiguredProxyIsNotUsedForNodes() {
    String proxy = "-Dhttps.proxyHost=127.0.0.1 -Dhttps.proxyPort=9 -Dhttp.nonProxyHosts=nowhere";
    assertThat(shell("JAVA_TOOL_OPTIONS='" + proxy + "' ./flotilla topic list"))
        .anyMatch(line -> line.startsWith("numbers "));
  }

  private static Typed typed(String line) {
    return Typed.in(NodeProcess.home(), Map.of(), line + cluster.servers());
  }

  @Test
  void aFullDiskIsAnErrorUnlikeAClosedPipe() {
    String line = "./flotilla subscribe numbers --from earliest --until-end >/dev/full; echo $?";
    assertThat(shell(line))
        .anyMatch(each -> each.contains("cannot write to standard output"))
        .endsWith("1");
  }
}
