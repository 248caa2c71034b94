package io.flotilla.cli.local;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * The Java options of a node's process. The flags are in {@code node.jvm}, which the start script
 * also reads. FLOTILLA_JAVA_OPTS overrides them. Stateless.
 */
final class NodeJvm {

  private static final String EXTRA = "FLOTILLA_JAVA_OPTS";

  /**
   * From this Java version on, the use of Unsafe by libraries causes a warning unless it is
   * allowed.
   */
  private static final int WARNS_OF_UNSAFE = 24;

  /** Local nodes share their machine. This direct memory is enough for 210 Raft groups. */
  private static final List<String> SMALL = List.of("-Xmx512m", "-XX:MaxDirectMemorySize=512m");

  private NodeJvm() {}

  static List<String> command(Path config, Map<String, String> environment) {
    Server server = Server.installed();
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(server.jvmFlags());
    command.addAll(SMALL);
    if (Runtime.version().feature() >= WARNS_OF_UNSAFE) {
      command.add("--sun-misc-unsafe-memory-access=allow");
    }
    String extra = environment.getOrDefault(EXTRA, "").strip();
    if (!extra.isEmpty()) {
      command.addAll(Arrays.asList(extra.split("\\s+")));
    }
    String classPath = System.getProperty("java.class.path");
    Path archive = archive(classPath);
    if (Files.exists(archive)) {
      command.add("-XX:SharedArchiveFile=" + archive);
    }
    command.addAll(List.of("-cp", classPath, server.mainClass(), "--config", config.toString()));
    return command;
  }

  /** The CDS archive next to our jar. The build creates one for each Java version. */
  private static Path archive(String classPath) {
    Path first = Path.of(classPath.split(File.pathSeparator, 2)[0]);
    return first.resolveSibling("node-" + Runtime.version().feature() + ".jsa");
  }
}
