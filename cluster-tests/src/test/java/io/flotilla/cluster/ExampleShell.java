package io.flotilla.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cli.Main;
import io.flotilla.cli.output.Terminal;
import io.flotilla.cluster.HelpExample.Kind;
import io.flotilla.cluster.harness.Typed;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** Runs examples of the help in a folder, with settings of its own. */
abstract class ExampleShell {
  static final int NO = 1;

  /** Run unchanged by another test. */
  private static final Map<String, Class<?>> ELSEWHERE =
      Map.of(
          "flotilla demo",
          DemoTest.class,
          CertsSecretTest.EXAMPLE,
          CertsSecretTest.class,
          CertsSecretTest.EXAMPLE + " -o json",
          CertsSecretTest.class);

  @TempDir Path folder;
  final List<Typed> typed = new ArrayList<>();
  String servers = "";

  record Run(int exitCode, String out, String err) {}

  @AfterEach
  void endWhatWasTyped() {
    typed.forEach(Typed::close);
  }

  static List<HelpExample> examples(Kind kind) {
    List<HelpExample> all = HelpExample.all();
    assertThat(all.stream().map(HelpExample::text)).containsAll(ELSEWHERE.keySet());
    return all.stream()
        .filter(each -> each.kind() == kind && !ELSEWHERE.containsKey(each.text()))
        .toList();
  }

  Typed type(String command) {
    Typed started = Typed.in(folder, environment(), command);
    typed.add(started);
    return started;
  }

  Run flotilla(String... words) {
    return run("", List.of(words));
  }

  void done(String... words) {
    Run run = flotilla(words);
    assertThat(run.exitCode()).as("%s: %s", List.of(words), run.err()).isZero();
  }

  Run run(String input, List<String> words) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Terminal terminal =
        new Terminal(
            new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
            out,
            err,
            "0", // Simulates a user who types a name.
            environment());
    int code = Main.run(words.toArray(String[]::new), terminal);
    return new Run(
        code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
  }

  Path settings() {
    return folder.resolve("c");
  }

  Map<String, String> environment() {
    return Map.of(
        "FLOTILLA_SERVER",
        servers,
        "FLOTILLA_BASE_PORT",
        "0", // Any free ports.
        "FLOTILLA_JAVA_OPTS",
        System.getProperty("flotilla.node.java-opts", ""),
        "XDG_CONFIG_HOME",
        settings().toString());
  }
}
