package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.Build;
import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.Script;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The demo kills a leader, loses nothing, and reports that correctly in its last line. */
@Tag("long")
@Tag("alone") // It saturates the processors.
class DemoTest {
  private static final int LINES_MAX = 40;
  private static final Pattern LAST_LINE =
      Pattern.compile(
          "demo: published=(\\d+) acknowledged=(\\d+) received=(\\d+) lost=0 duplicated=0"
              + " longest-pause-ms=(\\d+)");

  @Test
  void demoLosesNothingWhenItKillsALeader() {
    Build.prepare();
    String options = System.getProperty("flotilla.node.java-opts", "");
    String java = "FLOTILLA_JAVA_OPTS=" + options + " " + NodeProcess.MORE_JIT_THREADS;

    Script.Result demo =
        Script.in(NodeProcess.home()).run(SOON, "env", java, "./flotilla", "demo").succeeded();

    Matcher last = LAST_LINE.matcher(demo.lastLine());
    assertThat(last.matches()).as(demo.output()).isTrue();
    long acknowledged = Long.parseLong(last.group(2));
    assertThat(acknowledged).as("acknowledged").isPositive();
    assertThat(Long.parseLong(last.group(1))).as("published").isEqualTo(acknowledged);
    assertThat(Long.parseLong(last.group(3))).as("received").isEqualTo(acknowledged);
    assertThat(demo.lines()).as("lines").hasSizeLessThanOrEqualTo(LINES_MAX);
    System.out.println(demo.lastLine());
  }

  @Test
  @Tag("campaign")
  void eachUserGetsNotificationsInOrderThoughAWorkerAndALeaderAreKilled() {
    Build.prepare();
    Script.Result demo =
        Script.in(NodeProcess.home()).run(SOON, "./flotilla", "demo", "work").succeeded();

    assertThat(demo.lastLine())
        .startsWith("demo: published=72 sent=71 dead-lettered=1 lost=0 out-of-order=0 ");
    assertThat(demo.lines()).as("lines").hasSizeLessThanOrEqualTo(LINES_MAX);
  }
}
