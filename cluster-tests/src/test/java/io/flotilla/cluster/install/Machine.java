package io.flotilla.cluster.install;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.Script;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A Linux machine made of namespaces. It has its own host name, network, users, processes and
 * system folders, so an installation leaves the host unchanged. Needs root. Not thread-safe.
 */
final class Machine implements AutoCloseable {
  private static final Duration COMMAND_MAX = Duration.ofMinutes(6);
  private static final Path BOOT =
      NodeProcess.home().resolve("cluster-tests/src/test/resources/install/boot");
  private static final List<String> NAMES = List.of("a.example", "b.example", "c.example", "desk");
  private static final String PATH = "PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

  private final String name;
  private final Path home;
  private final Process init;

  /** All machines in a folder share {@code /opt}, so that only one prepares fast starts. */
  Machine(String name, Path folder) throws IOException {
    this.name = name;
    home = folder(folder.resolve(name), "rwxrwxrwx");
    Path opt = folder(folder.resolve("opt"), "rwxr-xr-x");
    String hosts = String.join("\n", NAMES.stream().map(n -> address(n) + " " + n).toList());
    List<String> command =
        words("unshare --mount --net --uts --pid --fork --kill-child --mount-proc");
    command.addAll(List.of(BOOT.toString(), name, home.toString(), opt.toString(), hosts));
    init = new ProcessBuilder(command).redirectErrorStream(true).start();
    assertThat(init.inputReader().readLine()).as(name).isEqualTo("booted");
  }

  private static Path folder(Path path, String permissions) throws IOException {
    return Files.setPosixFilePermissions(
        Files.createDirectories(path), PosixFilePermissions.fromString(permissions));
  }

  private static String address(String name) {
    return "10.0.0." + (NAMES.indexOf(name) + 1);
  }

  private static List<String> words(String line) {
    return new ArrayList<>(List.of(line.split(" ", -1)));
  }

  /** Connects the others to a bridge on this machine. */
  void connect(Machine... others) {
    run("ip link add lan up type bridge; ip address add %s/24 dev lan".formatted(address(name)));
    for (Machine other : others) {
      String cable =
          "ip link add %s netns %d type veth peer name lan netns %d"
              .formatted(other.name, init.pid(), other.init.pid());
      succeeded(cable, Script.in(home).run(COMMAND_MAX, "sh", "-c", cable));
      run("ip link set %s master lan up".formatted(other.name));
      other.run("ip link set lan up; ip address add %s/24 dev lan".formatted(address(other.name)));
    }
  }

  /** The folder in which commands run, as the host sees it. The node's log is there, too. */
  Path home() {
    return home;
  }

  /** Runs shell commands as root. All must succeed. Returns their output. */
  String run(String commands) {
    return succeeded(commands, attempt(List.of(), commands));
  }

  /** The same, as a user without privileges. */
  String runAsUser(String commands) {
    return succeeded(commands, attemptAsUser(commands));
  }

  /** Runs shell commands as a user without privileges, until one fails. */
  Script.Result attemptAsUser(String commands) {
    return attempt(words("setpriv --reuid 4711 --regid 4711 --clear-groups"), commands);
  }

  private Script.Result attempt(List<String> prefix, String commands) {
    List<String> command =
        words(
            "nsenter --target %d --mount --net --uts --pid=/proc/%1$d/ns/pid_for_children"
                .formatted(init.pid()));
    command.addAll(prefix);
    command.addAll(List.of("env", "-i", "-C", "/srv", "HOME=/srv", PATH));
    command.add("JAVA_HOME=" + System.getProperty("java.home"));
    command.addAll(List.of("bash", "-euo", "pipefail", "-c", commands));
    return Script.in(home).run(COMMAND_MAX, command.toArray(String[]::new));
  }

  private String succeeded(String commands, Script.Result result) {
    assertThat(result.exitCode()).as("on %s:%n%s%n%s", name, commands, result.output()).isZero();
    return result.output();
  }

  @Override
  public void close() throws IOException {
    List<ProcessHandle> first = init.children().toList();
    init.getOutputStream().close();
    first.forEach(ProcessHandle::destroyForcibly);
    init.onExit().join();
  }
}
