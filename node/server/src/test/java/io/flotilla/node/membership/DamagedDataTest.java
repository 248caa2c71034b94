package io.flotilla.node.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.disk.DiskLevel;
import io.flotilla.node.disk.DiskStatus;
import io.flotilla.node.raft.disk.RaftGroupFolders;
import io.flotilla.proto.internal.v1.DescribeRaftGroupsResponse;
import io.flotilla.proto.internal.v1.PartitionCopy;
import io.flotilla.proto.internal.v1.RaftGroupCopy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 3 has lost a group of 400 bytes. Its disk has 1,000 bytes, and node 1 is healthy. */
class DamagedDataTest {
  private static final long GROUP = 1_000;

  @TempDir Path dir;

  @Test
  void itIsDeletedOnlyIfTheCopyNeedsItsSpace() throws IOException {
    assertThat(stays(700, copy())).isTrue();
    assertThat(stays(500, copy())).isFalse();
  }

  @Test
  void itStaysWithoutAHealthyMajorityOnOtherNodes() throws IOException {
    assertThat(stays(0, copy().setRaftGroup(GROUP + 1))).isTrue();
    assertThat(stays(0, copy().setLeader(""))).isTrue();
    assertThat(stays(0, copy().setLastIndex(10))).isTrue();
    assertThat(stays(0, copy().setStopped(true))).isTrue();
    assertThat(stays(0, copy().setDamaged(true))).isTrue();
  }

  @Test
  void itStaysAfterAForcedRecovery() throws IOException {
    Files.createDirectories(dir.resolve("damaged").resolve(RaftGroupFolders.folderName(GROUP)));
    assertThat(stays(0, copy().setRecoveries(1))).isTrue();
  }

  private boolean stays(long free, RaftGroupCopy.Builder second) throws IOException {
    Path store = Files.createDirectories(dir.resolve("damaged/store"));
    try (var data = new DamagedData(dir, () -> new DiskStatus(DiskLevel.NORMAL, free, 1000, 50))) {
      for (int i = 0; i < 2; i++) {
        data.check(
            Set.of(GROUP),
            DescribeRaftGroupsResponse.getDefaultInstance(),
            List.of(node("1.a", copy()), node("2.a", second)));
      }
    }
    return Files.exists(store);
  }

  private static DescribeRaftGroupsResponse node(String peer, RaftGroupCopy.Builder copy) {
    return DescribeRaftGroupsResponse.newBuilder().setPeer(peer).addCopies(copy).build();
  }

  private static RaftGroupCopy.Builder copy() {
    return RaftGroupCopy.newBuilder()
        .setRaftGroup(GROUP)
        .setLeader("1.a")
        .addAllMembers(List.of("1.a", "2.a", "3.a"))
        .setLastIndex(99)
        .addPartitions(PartitionCopy.newBuilder().setStoredBytes(400));
  }
}
