package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;

import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.Typed;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A user starts the nodes of a folder by hand, each in its own terminal. */
@Tag("campaign")
class UpInTurnTest {
  @TempDir Path folder;

  private Typed up(String options) {
    return Typed.in(
        NodeProcess.home(), Map.of(), "flotilla up --data " + folder.resolve("d") + " " + options);
  }

  @Test
  void theFirstNodeWaitsForTheOthersAndNamesThem() {
    try (Typed all = up("--base-port 0")) {
      all.awaitLine("ready: ", SOON);
    }
    try (Typed third = up("--node 3")) {
      third.awaitLine("waiting for other nodes, which do not run yet: [1, 2]", SOON);
      try (Typed first = up("--node 1")) {
        first.awaitLine("ready: ", SOON);
        third.awaitLine("ready: ", SOON);
      }
    }
  }
}
