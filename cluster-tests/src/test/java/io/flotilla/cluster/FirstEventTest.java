package io.flotilla.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ca.ClusterFile;
import io.flotilla.certs.SavedLogin;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.Build;
import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.Tools;
import io.flotilla.cluster.harness.Typed;
import io.flotilla.node.config.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Reads the README's first three commands and runs them unchanged, up to the first event. Only the
 * ports are changed, through the environment, because the default ports may be in use. On secured
 * nodes the manual's first programs run too.
 */
@Tag("alone") // It asserts a duration.
class FirstEventTest {
  /** Most steps take a second. Much longer would give a bad first impression. */
  private static final double READY_SECONDS_MAX = 10;

  private static final double WALK_SECONDS_MAX = 20;

  /** Timeout of a step. A slow step below it is reported with its duration. */
  private static final Duration STEP_MAX = Duration.ofSeconds(60);

  private static final int COMMAND_CHARS_MAX = 80;
  private static final String EXAMPLES = "client/examples/node";
  private static final Pattern TEMPORARY = Pattern.compile("data in (\\S+),");

  private final List<Typed> started = new ArrayList<>();
  private final int port = freePort();
  private final Map<String, String> environment =
      new HashMap<>(
          Map.of(
              "FLOTILLA_BASE_PORT", String.valueOf(port), "FLOTILLA_SERVER", "localhost:" + port));

  @AfterEach
  void endProcesses() {
    started.forEach(Typed::close);
  }

  @Test
  void theFirstEventTakesThreeCommands() throws Exception {
    List<String> commands = quickStart();
    assertThat(commands).hasSize(3).allMatch(each -> each.length() <= COMMAND_CHARS_MAX);
    Build.prepare(); // Not timed: a downloaded release is already built.
    environment.put("PATH", System.getenv("PATH")); // Lacks the script, as for a new user.

    long begin = System.nanoTime();
    Typed up = type(commands.get(0));
    String ready = up.awaitLine("ready: ", STEP_MAX);
    double readyAfter = seconds(begin);
    assertThat(ready)
        .startsWith("ready: localhost:" + port)
        .contains("console: http://localhost:" + (port + 1), "Ctrl-C stops");
    assertThat(up.awaitLine("next: ", STEP_MAX)).contains("./flotilla publish notifications");

    Typed publish = type(commands.get(1));
    String published = publish.awaitLine("published 1 event to notifications at ", STEP_MAX);
    double publishedAfter = seconds(begin);
    assertThat(published).contains("0@0");
    assertThat(publish.said()).contains("created topic notifications");

    Typed subscribe = type(commands.get(2));
    subscribe.awaitLine("Bruno followed you.", STEP_MAX);
    double walked = seconds(begin);
    System.out.printf(
        Locale.ROOT,
        "first event: ready after %.1f s, published after %.1f s, whole walk %.1f s%n",
        readyAfter,
        publishedAfter,
        walked);
    assertThat(readyAfter).as("seconds until ready").isLessThan(READY_SECONDS_MAX);
    assertThat(walked).as("seconds until the first event").isLessThan(WALK_SECONDS_MAX);

    if (Files.exists(Path.of("/proc/self/oom_score_adj"))) {
      assertThat(killedFirst(subscribe)).as("the kernel ends a command before a node").isTrue();
      assertThat(killedFirst(up)).as("what it starts is a node").isFalse();
    }

    Path data = temporary(up);
    assertThat(data).isDirectory();
    up.stop(STEP_MAX);
    Await.until("the temporary folder is gone", STEP_MAX, () -> !Files.exists(data));
  }

  @Test
  @Tag("long")
  void theSameCommandsWorkOnThreeSecuredNodes(@TempDir Path folder) throws Exception {
    Tools.assumeNpm();
    environment.put("XDG_CONFIG_HOME", folder.resolve("settings").toString());
    environment.put("FLOTILLA_BASE_PORT", "0"); // Any free ports.
    environment.put("FLOTILLA_JAVA_OPTS", System.getProperty("flotilla.node.java-opts", ""));
    environment.putAll(Map.of("npm_config_audit", "false", "npm_config_prefer_offline", "true"));
    Typed stubs = type(EXAMPLES, quoted("coding/stubs.md", "npm "));
    try (Typed up = Typed.in(folder, environment, "FLOTILLA_LOG=DEBUG flotilla up --secure")) {
      String[] servers = up.awaitLine("ready: ", STEP_MAX).split(" ", -1)[1].split(",", -1);
      assertThat(servers).hasSize(3);
      String server = servers[0].replace("127.0.0.1", "localhost");
      environment.put("FLOTILLA_SERVER", server);
      SavedLogin saved = SavedLogin.of(environment, server);
      Supplier<String> tokens = saved.tokens(saved.trust());
      String first = tokens.get();

      String publish = quickStart().get(1);
      Typed early = type(publish.replace(" --create", ""));
      assertThat(early.awaitEnd(STEP_MAX)).as("only --dev creates topics").isNotZero();
      assertThat(early.said()).contains("flotilla topic create notifications");
      assertThat(run(".", publish)).contains("published 1 event to notifications");
      type(quickStart().get(2)).awaitLine("Bruno followed you.", STEP_MAX);
      run(".", quoted("start.md", "./flotilla verify"));
      String login = up.awaitLine("login: ", STEP_MAX).split(": |   ", -1)[1];
      assertThat(run(".", "./" + login)).as("a token for the console").contains("flt_");
      runPrograms(server, stubs);
      Await.until("the token is renewed", STEP_MAX, () -> !tokens.get().equals(first));

      Typed stranger = type("XDG_CONFIG_HOME=" + folder.resolve("stranger") + " " + publish);
      assertThat(stranger.awaitEnd(STEP_MAX)).isNotZero();
      assertThat(stranger.said()).contains("encrypted connections only");

      // Unlike the logs in SecuredClusterTest, these include the output of libraries.
      Path data = folder.resolve("flotilla-data");
      List<String> key = Files.readAllLines(data.resolve(ClusterFile.NAME));
      for (int node = 1; node <= 3; node++) {
        assertThat(up.said() + Files.readString(data.resolve("node-" + node + "/log.txt")))
            .contains("DEBUG")
            .doesNotContain(ClusterFile.ADMIN_TOKEN, key.get(key.size() - 3));
      }
    }
    assertThat(folder.resolve("settings/flotilla/logins")).isEmptyDirectory();
  }

  private void runPrograms(String server, Typed stubs) throws IOException {
    String shortRun = "JDK_JAVA_OPTIONS='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC' ";
    assertThat(run(".", shortRun + quoted("coding/java.md", "java ") + " " + server))
        .contains("customer-7: two books")
        .containsOnlyOnce("using a saved login");
    assertThat(stubs.awaitEnd(STEP_MAX)).as(stubs::said).isZero();
    assertThat(run(EXAMPLES, quoted("coding/stubs.md", "node ").replace("localhost:9095", server)))
        .contains("notifications-0@1");
    assertThat(run(EXAMPLES, "node subscribe.mjs " + server + " notifications 2"))
        .contains("hello");
  }

  /** Runs a command that must succeed in a folder of the repository; returns its output. */
  private String run(String folder, String command) {
    Typed typed = type(folder, command);
    assertThat(typed.awaitEnd(STEP_MAX)).as(typed::said).isZero();
    return typed.said();
  }

  /** The command in the text of a page that starts with this prefix. */
  private static String quoted(String page, String start) throws IOException {
    String text = Files.readString(NodeProcess.home().resolve("docs").resolve(page));
    Matcher command = Pattern.compile("`(" + Pattern.quote(start) + "[^`]*)`").matcher(text);
    assertThat(command.find()).as(start).isTrue();
    return command.group(1);
  }

  /** Flotilla's commands in the README, without their comments. */
  private static List<String> quickStart() throws IOException {
    return Files.readAllLines(NodeProcess.home().resolve("README.md")).stream()
        .filter(line -> line.startsWith("./flotilla "))
        .map(line -> line.replaceFirst("\\s+#.*", ""))
        .toList();
  }

  private Typed type(String command) {
    return type("", command);
  }

  private Typed type(String folder, String command) {
    Typed typed = Typed.in(NodeProcess.home().resolve(folder), environment, command);
    started.add(typed);
    return typed;
  }

  /** Whether the Linux OOM killer would choose this process first. */
  private static boolean killedFirst(Typed command) throws IOException {
    Path score = Path.of("/proc", String.valueOf(command.pid()), "oom_score_adj");
    return Files.readString(score).strip().equals("1000");
  }

  private static Path temporary(Typed up) {
    Matcher folder = TEMPORARY.matcher(up.said());
    assertThat(folder.find()).as(up.said()).isTrue();
    return Path.of(folder.group(1));
  }

  private static double seconds(long since) {
    return (System.nanoTime() - since) / 1e9;
  }

  /** A free client port, followed by free ports for HTTP and Raft. */
  private static int freePort() {
    for (int port : FreePorts.take(20)) {
      if (Arrays.stream(new int[] {port + 1, port + 2}).allMatch(FirstEventTest::free)) {
        return port;
      }
    }
    throw new IllegalStateException("no three free ports in a row");
  }

  private static boolean free(int port) {
    try (var socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      return true;
    } catch (BindException taken) {
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
