package io.flotilla.node.raft.group;

import static io.flotilla.proto.internal.v1.Condition.CONDITION_HUNG_DISK;
import static io.flotilla.proto.internal.v1.Condition.CONDITION_RECOVERING;
import static io.flotilla.proto.internal.v1.Condition.CONDITION_SLOW_DISK;
import static io.flotilla.proto.internal.v1.Condition.CONDITION_SLOW_LINK;
import static io.flotilla.proto.internal.v1.Condition.CONDITION_UNSPECIFIED;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.model.Time;
import io.flotilla.proto.internal.v1.Condition;
import io.flotilla.proto.internal.v1.NodeHealth;
import io.flotilla.proto.state.v1.RaftGroupLeader;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Node 1 follows node 2. */
class ReplicaHealthTest {

  private long seconds;
  private String leader = "2.a";
  private final NodeConditions nodes = new NodeConditions("1.a");
  private final ReplicaHealth replica =
      new ReplicaHealth(
          1_000,
          nodes,
          new Time() {
            @Override
            public long unixMs() {
              return seconds * 1_000;
            }

            @Override
            public long nanos() {
              return seconds * 1_000_000_000;
            }
          });

  private void reports(Condition own, Condition second) {
    nodes.update(
        NodeHealth.newBuilder().setCondition(own).build(),
        Map.of(2, NodeHealth.newBuilder().setCondition(second).build()));
  }

  private boolean isStaleAt(long applied) {
    return replica.isStale(
        applied,
        () -> new RaftGroupStatus(RaftGroupStatus.Role.FOLLOWER, false, 4, applied, leader));
  }

  @Test
  void aFollowerMayLagByFiveSeconds() {
    reports(CONDITION_UNSPECIFIED, CONDITION_UNSPECIFIED);
    for (; seconds <= 20; seconds++) {
      replica.leaderCommitted(100 * seconds);
    }
    assertThat(isStaleAt(1_499)).isTrue();
    assertThat(isStaleAt(1_500)).isFalse();
  }

  @Test
  void aFollowerThatWasAwayIsStaleAtOnceUnlessItsLeaderIsGone() {
    reports(CONDITION_UNSPECIFIED, CONDITION_UNSPECIFIED);
    replica.leaderCommitted(10);
    seconds = 60;
    replica.leaderCommitted(700);
    assertThat(isStaleAt(699)).isTrue();
    nodes.update(nodes.own(), Map.of());
    assertThat(isStaleAt(699)).isFalse();
  }

  @Test
  void aHungReplicaLeavesReadersToALeaderThatItWasToldOf() {
    reports(CONDITION_HUNG_DISK, CONDITION_UNSPECIFIED);
    leader = "";
    var told = RaftGroupLeader.newBuilder().setRaftGroup(1_000).setNodeId(2);
    nodes.learnLeaders(List.of(told.setTerm(3).build()));
    assertThat(isStaleAt(10)).isFalse();
    nodes.learnLeaders(List.of(told.setTerm(4).build()));
    assertThat(isStaleAt(10)).isTrue();
  }

  @Test
  void aFollowerThatIsCutOffLeavesReadersToALeaderThatStillReports() {
    nodes.update(
        NodeHealth.newBuilder().setLacksLeader(true).build(),
        Map.of(2, NodeHealth.getDefaultInstance()));
    replica.leaderCommitted(10);
    leader = "";
    assertThat(isStaleAt(9)).as("it lags during an election").isTrue();
    seconds = 6;
    assertThat(isStaleAt(9)).as("nobody leads").isFalse();

    nodes.learnLeaders(
        List.of(RaftGroupLeader.newBuilder().setRaftGroup(1_000).setNodeId(2).setTerm(4).build()));
    assertThat(isStaleAt(10)).isTrue();
    nodes.update(nodes.own(), Map.of());
    assertThat(isStaleAt(10)).isFalse();
  }

  @Test
  void aMarkedNodeYieldsHoweverManyAreSlow() {
    reports(CONDITION_SLOW_DISK, CONDITION_SLOW_LINK);
    nodes.update(nodes.own().toBuilder().setMarked(true).build(), Map.of(2, nodes.of(2)));
    assertThat(nodes.mustYield(3)).isTrue();
  }

  @Test
  void ifOverAThirdAreSlowOnlyAHungNodeYields() {
    reports(CONDITION_SLOW_DISK, CONDITION_SLOW_LINK);
    assertThat(nodes.mustYield(6)).isTrue();
    assertThat(nodes.mustYield(5)).isFalse();
    reports(CONDITION_HUNG_DISK, CONDITION_SLOW_LINK);
    assertThat(nodes.mustYield(3)).isTrue();
    reports(CONDITION_SLOW_DISK, CONDITION_RECOVERING);
    assertThat(nodes.mustYield(3)).isTrue();
  }
}
