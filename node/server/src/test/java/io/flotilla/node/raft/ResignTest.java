package io.flotilla.node.raft;

import static io.flotilla.node.raft.RaftNodes.GROUP;
import static io.flotilla.node.raft.RaftNodes.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A hung disk can block a leader's apply thread, and the lock that a step-down needs. */
class ResignTest {

  @TempDir Path folder;

  @Test
  void aLeaderThatCannotStepDownIsReplacedAndFailsItsProposals() throws Exception {
    try (RaftNodes nodes = new RaftNodes(folder, 3)) {
      nodes.count();
      int id = nodes.leader();
      RaftNodes.Node hung = nodes.node(id);
      Replica leader = Objects.requireNonNull(hung.host.replica(GROUP));
      synchronized (hung.applying) {
        var waiting = leader.propose(ByteString.copyFromUtf8("in flight"));
        await().atMost(SOON).until(() -> nodes.node(id % 3 + 1).counted() == 2);
        assertThat(leader.awaitsDisk()).isPositive();
        synchronized (hung.division()) {
          leader.resign(leader.status().term(), stepDown -> {});

          assertThatThrownBy(() -> waiting.getNow(ByteString.EMPTY))
              .hasMessageContaining("the leader resigned");
          assertThat(nodes.leader()).isNotEqualTo(id);
          assertThat(nodes.count()).isEqualTo(3);
        }
      }
      await().atMost(SOON).until(() -> hung.counted() == 3 && leader.awaitsDisk() < 0);
    }
  }
}
