package io.flotilla.cluster.languages;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.CaseFormat;
import io.flotilla.cluster.harness.Build;
import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.Script;
import io.flotilla.cluster.harness.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A user's project outside the repository, with the stubs and the examples of one language.
 * Immutable.
 *
 * @param environment the variables for its commands
 */
record Project(Language language, Path folder, Map<String, String> environment) {
  private static final Path HOME = NodeProcess.home();

  /** C++ compiles all stubs, Go all of gRPC. */
  private static final Duration COMMAND_MAX = Duration.ofMinutes(9);

  private static final Duration RUN_MAX = Duration.ofSeconds(60);

  /** Creates it in an empty folder below the parent. Skips the test if a tool is missing. */
  static Project install(Language language, Path parent) throws IOException {
    String protoc =
        "protoc -I " + HOME + "/proto/src/main/proto -o /dev/null flotilla/v1/options.proto";
    Tools.assume(
        "what examples/" + language.folderName() + " needs",
        language.probe.replace("{protoc}", protoc));
    Path folder = Files.createTempDirectory(parent, language.folderName());
    Path stubs = Files.createTempDirectory(parent, "stubs");
    try (Stream<Path> files = Files.list(language.folder())) {
      for (Path file : files.filter(Project::isSource).toList()) {
        Files.copy(file, folder.resolve(file.getFileName()));
      }
    }
    if (language == Language.GO) {
      GoLibraries.writeProxy(stubs.resolve("libraries"));
    }
    Project project =
        new Project(
            language,
            folder,
            Map.of(
                "STUBS",
                stubs.toString(),
                "EXAMPLES",
                language.folder().toString(),
                "PACKAGE",
                HOME + "/proto/package",
                "LIB",
                Build.prepare().toString(),
                // A node's ahead-of-time cache has the classes of gRPC and of the stubs.
                "JAVA_FLAGS",
                System.getProperty("flotilla.node.java-opts", "")
                    + " -XX:+UseSerialGC "
                    + String.join(" ", Build.cacheFlags()),
                "JAVA_HOME",
                System.getProperty("java.home"),
                // Unbuffered, Python drops the rest of a write that a signal interrupts.
                "PYTHONUNBUFFERED",
                "",
                "PIP_DISABLE_PIP_VERSION_CHECK",
                "1",
                "npm_config_prefer_offline",
                "true",
                "npm_config_audit",
                "false"));
    String page = language.isPackaged() ? commandsOf(language.folderName()) : "";
    project.shell(language.install.replace("{page}", page));
    return project;
  }

  private static boolean isSource(Path file) {
    return file.toString().matches(".*\\.(java|mjs|py|rb|go)");
  }

  /** The first block of shell commands below the heading that begins with this name. */
  static String commandsOf(String name) throws IOException {
    Matcher block =
        Pattern.compile("(?si)\n## " + name + "\\b(?:(?!\n## ).)*?```sh\n(.*?)```")
            .matcher(Files.readString(HOME.resolve("docs/coding/stubs.md")));
    assertThat(block.find()).as("%s has commands", name).isTrue();
    return block.group(1);
  }

  Project with(String variable, Object value) {
    Map<String, String> more = new HashMap<>(environment);
    more.put(variable, value.toString());
    return new Project(language, folder, more);
  }

  /** The same project, with the variable that makes its examples trust a CA. */
  Project trusting(Path ca) {
    return switch (language) {
      case NODE, PYTHON, GO -> with("FLOTILLA_CA_FILE", ca);
      case RUBY, CPP -> with("GRPC_DEFAULT_SSL_ROOTS_FILE_PATH", ca);
      case JAVA -> {
        shell(
            "$JAVA_HOME/bin/keytool -importcert -noprompt -keystore ca.p12 -storepass changeit"
                + (" -J-XX:TieredStopAtLevel=1 -file " + ca));
        yield with(
            "JDK_JAVA_OPTIONS",
            "-Djavax.net.ssl.trustStore=ca.p12 -Djavax.net.ssl.trustStorePassword=changeit");
      }
    };
  }

  /** Runs shell lines that must all succeed, and returns their output. */
  String shell(String lines) {
    Script.Result result = Script.in(folder).run(COMMAND_MAX, inShell(lines));
    assertThat(result.exitCode()).as("%s%n%s", lines, result.output()).isZero();
    return result.output();
  }

  Script.Result run(String program, String... arguments) {
    return Script.in(folder).run(RUN_MAX, command(program, arguments));
  }

  /** The command that runs an example. Signals to its process reach the example. */
  String[] command(String program, String... arguments) {
    String line =
        language
            .run
            .replace("{program}", program)
            .replace("{Program}", CaseFormat.LOWER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, program));
    return inShell("exec " + line + " \"$@\"", arguments);
  }

  private String[] inShell(String lines, String... arguments) {
    List<String> words = new ArrayList<>(List.of("env"));
    environment.forEach((name, value) -> words.add(name + "=" + value));
    words.addAll(List.of("bash", "-ec", lines, "bash"));
    words.addAll(List.of(arguments));
    return words.toArray(String[]::new);
  }
}
