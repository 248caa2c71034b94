package io.flotilla.node.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.proto.internal.v1.DescribeRaftGroupsResponse;
import io.flotilla.proto.internal.v1.RaftGroupCopy;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Nodes are lost while node 4 replaces node 3 in a Raft group of nodes 1, 2 and 3. */
class RecoveryPlanTest {

  @Test
  void theGroupNeedsAMajorityOfTheOldAndOfTheNewMembers() {
    assertThat(plan(copy(1, 9), copy(2, 9)).losses()).isEmpty();
    assertThat(plan(copy(1, 9), copy(4, 9)).lostNodes()).containsExactly(2, 3);
    assertThat(plan(copy(1, 9), copy(3, 9)).lostNodes()).containsExactly(2, 4);
  }

  @Test
  void theCopyOfTheLeavingMemberCanBeKept() {
    assertThat(plan(copy(3, 9)).lostNodes()).containsExactly(1, 2, 4);
  }

  @Test
  void aLeavingMemberWithTheLongestLogVotesForNoCandidate() {
    assertThat(plan(copy(2, 9), copy(3, 9), copy(4, 9)).losses()).isEmpty();
    assertThat(plan(copy(2, 9), copy(3, 10), copy(4, 9)).lostNodes()).containsExactly(1);
  }

  @Test
  void aFollowerThatNamesAFormerLeaderDoesNotDelayTheRecovery() {
    assertThat(plan(ledBy("1.a", 1), ledBy("1.a", 4)).doubtful()).hasSize(1);
    assertThat(plan(ledBy("", 1), ledBy("2.a", 4)).doubtful()).hasSize(1);

    RecoveryPlan afterStepDown = plan(ledBy("", 1), ledBy("1.a", 4));

    assertThat(afterStepDown.doubtful()).isEmpty();
    assertThat(afterStepDown.lostNodes()).containsExactly(2, 3);
  }

  @Test
  void aReplicaThatHasDeletedEventsForItsRebuildIsTheLastChoice() {
    DescribeRaftGroupsResponse.Builder emptied = copy(1, 20).toBuilder();
    emptied.getCopiesBuilder(0).setIncomplete(true);
    assertThat(plan(emptied.build(), copy(4, 9)).losses())
        .singleElement()
        .matches(loss -> loss.best() != null && loss.best().node() == 4);
  }

  private static DescribeRaftGroupsResponse ledBy(String leader, int node) {
    DescribeRaftGroupsResponse.Builder report = copy(node, 9).toBuilder();
    report.getCopiesBuilder(0).setLeader(leader);
    return report.build();
  }

  private static RecoveryPlan plan(DescribeRaftGroupsResponse... reported) {
    return RecoveryPlan.of(MetadataImage.EMPTY, List.of(reported));
  }

  private static DescribeRaftGroupsResponse copy(int node, long lastIndex) {
    return DescribeRaftGroupsResponse.newBuilder()
        .setPeer(node + ".a")
        .addCopies(
            RaftGroupCopy.newBuilder()
                .setRaftGroup(RaftGroupIds.METADATA)
                .addAllPreviousMembers(List.of("1.a", "2.a", "3.a"))
                .addAllMembers(List.of("1.a", "2.a", "4.a"))
                .setLastIndex(lastIndex))
        .build();
  }
}
