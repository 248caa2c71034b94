package io.flotilla.cluster.install;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.Script;
import io.flotilla.cluster.harness.Tools;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Hardened servers mount their temporary folder noexec. TLS needs a native library. */
@Tag("long")
class NoexecTest {
  /** Ends when the node exits or is healthy. The end of the namespace stops the other process. */
  private static final String START =
      """
      ip link set lo up
      mkdir tmp data
      mount -t tmpfs -o noexec none tmp
      "$0" certs init
      cat >node.yaml <<END
      node.id: 1
      node.dir: $PWD/data
      cluster.nodes: 1@127.0.0.1:9095:9097
      security.cluster-file: $PWD/cluster.pem
      END
      export FLOTILLA_JAVA_OPTS="-Djava.io.tmpdir=$PWD/tmp -XX:TieredStopAtLevel=1"
      "$0" node --config node.yaml &
      "$0" cluster health --wait --timeout 2m --server 127.0.0.1:9095 &
      wait -n
      """;

  @Test
  void aSecuredNodeStartsWithATemporaryFolderThatIsMountedNoexec(@TempDir Path folder) {
    Tools.assume("root and namespaces", "unshare --mount --net --pid --fork ip link");

    Script.Result result =
        Script.in(folder)
            .run(
                Duration.ofMinutes(3),
                "unshare",
                "--mount-proc",
                "--net",
                "--pid",
                "--kill-child",
                "bash",
                "-ec",
                START,
                NodeProcess.home().resolve("flotilla").toString())
            .succeeded();

    assertThat(result.output()).contains("healthy");
  }
}
