package io.flotilla.cluster.harness;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Extra settings for starting a node's process.
 *
 * @param prefix a wrapper command, such as one that enters a network namespace
 * @param environment variables in addition to the test's own
 * @param javaOptions more options for Java, such as an agent
 */
record NodeLaunch(List<String> prefix, Map<String, String> environment, List<String> javaOptions) {
  static final NodeLaunch PLAIN = new NodeLaunch(ownSession(), Map.of(), List.of());
  private static final String PRELOAD = "LD_PRELOAD";

  NodeLaunch {
    prefix = List.copyOf(prefix);
    environment = Map.copyOf(environment);
    javaOptions = List.copyOf(javaOptions);
  }

  /**
   * Linux divides the processors equally among sessions, and only then among threads (autogroup).
   * Without it, a node that starts has two threads against dozens in the nodes under load.
   */
  private static List<String> ownSession() {
    Path setsid = Path.of("/usr/bin/setsid");
    return Boolean.getBoolean("flotilla.node.own-session") && Files.isExecutable(setsid)
        ? List.of(setsid.toString())
        : List.of();
  }

  NodeLaunch inside(List<String> more) {
    List<String> all = new ArrayList<>(prefix);
    all.addAll(more);
    return new NodeLaunch(all, environment, javaOptions);
  }

  NodeLaunch with(Map<String, String> more) {
    Map<String, String> all = new HashMap<>(environment);
    all.putAll(more);
    if (environment.containsKey(PRELOAD) && more.containsKey(PRELOAD)) {
      all.put(PRELOAD, environment.get(PRELOAD) + ":" + more.get(PRELOAD));
    }
    return new NodeLaunch(prefix, all, javaOptions);
  }

  NodeLaunch with(List<String> more) {
    List<String> all = new ArrayList<>(javaOptions);
    all.addAll(more);
    return new NodeLaunch(prefix, environment, all);
  }
}
