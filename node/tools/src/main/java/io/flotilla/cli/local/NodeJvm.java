package io.flotilla.cli.local;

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

  /** Local nodes share their machine. This direct memory is enough for 210 Raft groups. */
  private static final List<String> SMALL = List.of("-Xmx512m", "-XX:MaxDirectMemorySize=512m");

  private NodeJvm() {}

  static List<String> command(Path config, Map<String, String> environment) {
    Server server = Server.installed();
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(server.jvmFlags());
    command.addAll(SMALL);
    String extra = environment.getOrDefault(EXTRA, "").strip();
    if (!extra.isEmpty()) {
      command.addAll(Arrays.asList(extra.split("\\s+")));
    }
    String classPath = System.getProperty("java.class.path");
    String cache = System.getProperty("flotilla.node-cache"); // Set by the start script.
    if (cache != null) {
      command.add("-XX:AOTCache=" + cache);
    }
    command.addAll(List.of("-cp", classPath, server.mainClass(), "--config", config.toString()));
    return command;
  }
}
