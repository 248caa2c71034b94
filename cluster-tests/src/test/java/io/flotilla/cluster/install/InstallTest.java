package io.flotilla.cluster.install;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.Script;
import io.flotilla.cluster.harness.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * An operator follows {@code docs/operating/install.md} on three machines, and a developer uses the
 * cluster from a fourth. The commands are read from the page. Only {@code sudo} and {@code
 * systemctl} are replaced, so the unit's sandbox settings are verified but not applied. A failed
 * test keeps its folder, which has each node's log.
 */
@Tag("long")
class InstallTest {
  private static final Path ROOT = NodeProcess.home();

  /** It prepares fast starts while the servers do, and that must not consume standard input. */
  private static final String FIRST_COMMAND =
      """
      tar -xzf flotilla-cli-*.tar.gz
      echo unread input | { flotilla-cli-*/flotilla --version; cat; }
      """;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path folder;

  private String version = "";

  @Test
  void threeSecuredNodesAndTheCommandLineRunFromTheArchives() throws Exception {
    Tools.assume("root and namespaces", "unshare --mount --net --pid --fork ip link");
    Tools.assume("systemd-analyze", "systemd-analyze --version");
    Tools.assume("a JDK outside /opt", "test \"${JAVA_HOME#/opt/}\" = \"$JAVA_HOME\"");
    Tools.assumeNpm();
    version = onHost(".ci/version");
    Path release = folder.resolve("release");
    onHost(".ci/release", "--out", release.toString(), "archives");

    try (Machine a = new Machine("a.example", folder);
        Machine b = new Machine("b.example", folder);
        Machine c = new Machine("c.example", folder);
        Machine desk = new Machine("desk", folder);
        var threads = Executors.newSingleThreadExecutor()) {
      a.connect(b, c, desk);
      copy(release, "flotilla-cli-" + version + ".tar.gz", desk);
      var firstCommand = threads.submit(() -> desk.runAsUser(FIRST_COMMAND));
      // Training runs are too short for C2 JIT compilation to pay off.
      String unpack = "export JDK_JAVA_OPTIONS=-XX:TieredStopAtLevel=1\n" + step("Unpack");
      List<Machine> servers = List.of(a, b, c);
      for (Machine server : servers) {
        copy(release, "flotilla-" + version + ".tar.gz", server);
        server.run(unpack);
      }
      assertThat(firstCommand.get()).endsWith("unread input");
      assertArchiveIsCompleteAndReadOnly(a);

      a.run(step("Create the cluster file"));
      copy(a.home(), "cluster.pem", b);
      copy(a.home(), "cluster.pem", c);
      for (Machine server : servers) {
        server.run("ID=" + (servers.indexOf(server) + 1) + "\n" + step("Start the nodes"));
      }
      assertThat(a.run("systemd-analyze verify /etc/systemd/system/flotilla.service")).isEmpty();
      a.run(step("Create a topic and a user"));
      for (Machine server : servers) {
        assertThat(server.run("stat -c %U /proc/$(</run/flotilla.pid)")).isEqualTo("flotilla");
      }

      copy(a.home(), "ca.pem", desk);
      assertThat(a.run("stat -c %a shop.token")).isEqualTo("600");
      copy(a.home(), "shop.token", desk);
      desk.run("chown 4711 shop.token");
      assertThat(desk.runAsUser(step("Publish the first event"))).contains("two books");
      assertCommandLineHasNoServer(desk);
      assertStrangersAreRejected(b);

      String before = c.run("cat /run/flotilla.pid");
      c.run(step("Upgrade"));
      assertThat(c.run("cat /run/flotilla.pid")).isNotEqualTo(before);
    }
  }

  private static void assertArchiveIsCompleteAndReadOnly(Machine server) {
    assertThat(server.runAsUser("find /opt/flotilla/ ! -user root -o -writable -o ! -readable"))
        .isEmpty();
    assertThat(server.run("find /opt/flotilla/ -type f -printf '%P\\n'").lines())
        .contains("LICENSE", "NOTICE", "monitoring/alerts.yaml", "monitoring/dashboard.json")
        .contains("proto/flotilla/v1/event.proto", "CHANGELOG.md", "docs/operating/install.md")
        .noneMatch(file -> file.startsWith("proto/flotilla/internal"));
    assertThat(server.run("cat /opt/flotilla/THIRD-PARTY.txt"))
        .contains(
            "org.rocksdb:rocksdbjni",
            "org.apache.kafka:kafka-clients",
            "The web console contains preact");
  }

  private void assertCommandLineHasNoServer(Machine desk) {
    String unpacked = "flotilla-cli-" + version;
    assertThat(desk.run("ls " + unpacked + "/lib"))
        .contains("flotilla-tools")
        .doesNotContain("rocksdb", "ratis", "flotilla-server");
    String files = desk.run("ls . /tmp");
    for (String command : List.of("up", "up --dev", "demo", "node run --join a:1 --data data")) {
      Script.Result failed = desk.attemptAsUser(unpacked + "/flotilla " + command);
      assertThat(failed.exitCode()).as(command).isNotZero();
      assertThat(failed.output())
          .startsWith("error: cannot run this command without the server")
          .contains("use the full archive");
    }
    assertThat(desk.run("ls . /tmp")).as("nothing is left behind").isEqualTo(files);
  }

  /** This user has no token, and cannot read the node's cluster file. */
  private static void assertStrangersAreRejected(Machine server) {
    assertThat(server.attemptAsUser("cat /etc/flotilla/cluster.pem").output())
        .contains("Permission denied");
    Script.Result listed = server.attemptAsUser("cd /; flotilla topic list -s b.example:9095");
    assertThat(listed.exitCode()).isNotZero();
    assertThat(listed.output()).contains("flotilla login");
  }

  /** The commands below this heading of the page. */
  private String step(String heading) throws IOException {
    String page = Files.readString(ROOT.resolve("docs/operating/install.md"));
    Matcher block =
        Pattern.compile("(?s)\n## " + heading + "\n(?:(?!\n## ).)*?```sh\n(.*?)```").matcher(page);
    assertThat(block.find()).as("the page has commands below \"%s\"", heading).isTrue();
    return "VERSION=" + version + "\n" + block.group(1);
  }

  private static void copy(Path from, String file, Machine to) throws IOException {
    Files.copy(from.resolve(file), to.home().resolve(file));
  }

  private static String onHost(String... command) {
    return Script.in(ROOT).run(SOON, command).succeeded().output();
  }
}
