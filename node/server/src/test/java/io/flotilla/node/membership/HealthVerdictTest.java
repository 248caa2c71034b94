package io.flotilla.node.membership;

import static io.flotilla.proto.internal.v1.Condition.CONDITION_HUNG_DISK;
import static io.flotilla.proto.internal.v1.Condition.CONDITION_MARKED;
import static io.flotilla.proto.internal.v1.Condition.CONDITION_RECOVERING;
import static io.flotilla.proto.internal.v1.Condition.CONDITION_SLOW_DISK;
import static io.flotilla.proto.internal.v1.Condition.CONDITION_SLOW_LINK;
import static io.flotilla.proto.internal.v1.Condition.CONDITION_UNSPECIFIED;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.membership.HealthVerdict.Figures;
import io.flotilla.proto.internal.v1.Condition;
import io.flotilla.proto.internal.v1.NodeReport;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Node 1 judges itself beside nodes 2 and 3. */
class HealthVerdictTest {

  private static final Figures WELL = disk(2);
  private static final List<NodeReport> FAST = others(2, 0, 0, 0);

  private final HealthVerdict verdict = new HealthVerdict(1);

  private static Figures disk(long ms) {
    return new Figures(ms, 0, List.of(0L, 0L), 0, false);
  }

  private static Figures hung(long ms) {
    return new Figures(2, ms, List.of(0L, 0L), 0, false);
  }

  private static Figures links(Long... ms) {
    return new Figures(2, 0, List.of(ms), 0, false);
  }

  /** Both find their link to node 1 slow. */
  private static List<NodeReport> others(long diskMs, long waitMs, long mutualMs, long ageMs) {
    NodeReport.Builder report = NodeReport.newBuilder().setAgeNanos(ageMs * 1_000_000);
    report
        .getHelloBuilder()
        .getHealthBuilder()
        .setDiskMs(diskMs)
        .setDiskWaitMs(waitMs)
        .putLinkMs(1, 900)
        .putLinkMs(2, mutualMs);
    return List.of(report.build(), report.build());
  }

  private Condition judge(Figures own, List<NodeReport> others) {
    return verdict.next(own, others, null).getCondition();
  }

  @Test
  void aDiskIsSlowOnlyIfItIsSlowByItselfAndBesideTheOthers() {
    assertThat(judge(disk(40), FAST)).isEqualTo(CONDITION_UNSPECIFIED);
    assertThat(judge(disk(500), others(120, 0, 0, 0))).isEqualTo(CONDITION_UNSPECIFIED);
    assertThat(judge(disk(500), List.of())).isEqualTo(CONDITION_UNSPECIFIED);
    assertThat(verdict.next(disk(500), FAST, null).getReason())
        .isEqualTo("its disk is slow: a sync takes 500 ms, and 2 ms on other nodes");
  }

  @Test
  void disksThatSlowDownAndRecoverTogetherDegradeNobodyAlthoughReportsAreLate() {
    Samples own = new Samples();
    Samples threeSecondsAgo = new Samples();
    for (int second = 0; second < 40; second++) {
      own.add(second < 20 ? 500 : 2);
      threeSecondsAgo.add(second >= 3 && second < 23 ? 500 : 2);
      assertThat(judge(disk(own.sustained()), others(threeSecondsAgo.occasional(), 0, 0, 3_000)))
          .isEqualTo(CONDITION_UNSPECIFIED);
    }
  }

  @Test
  void aDiskHangsOnlyIfTheOthersHaveWrittenSince() {
    assertThat(judge(hung(2_900), FAST)).isEqualTo(CONDITION_UNSPECIFIED);
    assertThat(judge(hung(3_000), others(2, 0, 0, 2_800))).isEqualTo(CONDITION_UNSPECIFIED);
    assertThat(judge(hung(3_000), others(2, 1_700, 0, 1_000))).isEqualTo(CONDITION_UNSPECIFIED);
    assertThat(judge(hung(3_000), others(2, 0, 0, 1_000))).isEqualTo(CONDITION_HUNG_DISK);
  }

  @Test
  void aNetworkIsSlowOnlyIfAllItsLinksAreAndThoseBetweenOthersAreNot() {
    assertThat(judge(links(900L, 0L), FAST)).isEqualTo(CONDITION_UNSPECIFIED);
    assertThat(judge(links(900L), FAST)).isEqualTo(CONDITION_UNSPECIFIED);
    assertThat(judge(links(900L, 900L), others(2, 0, 800, 0))).isEqualTo(CONDITION_UNSPECIFIED);
    assertThat(judge(links(900L, 900L), others(2, 0, 0, 4_000))).isEqualTo(CONDITION_UNSPECIFIED);
    assertThat(judge(links(900L, 400L), FAST)).isEqualTo(CONDITION_SLOW_LINK);
  }

  @Test
  void aZonesBadUplinkIsFoundAlthoughTheOthersAlsoProbeANeighbourInThatZone() {
    NodeReport.Builder other = FAST.get(0).toBuilder();
    other.getHelloBuilder().getHealthBuilder().putLinkMs(4, 900);
    NodeReport neighbour = others(2, 0, 900, 0).get(0);

    assertThat(judge(links(900L, 900L), List.of(other.build(), other.build(), neighbour)))
        .isEqualTo(CONDITION_SLOW_LINK);
  }

  @Test
  void aStarvedProcessBlamesNeitherItsDiskNorItsNetwork() {
    assertThat(judge(new Figures(300, 0, List.of(600L, 600L), 200, false), FAST))
        .isEqualTo(CONDITION_UNSPECIFIED);
  }

  @Test
  void aNodeThatCatchesUpIsJudgedOnlyByLaterSeconds() {
    assertThat(judge(new Figures(500, 0, List.of(), 0, true), FAST))
        .isEqualTo(CONDITION_UNSPECIFIED);
    for (int second = 1; second < Samples.SUSTAINED_SECONDS; second++) {
      assertThat(judge(disk(500), FAST)).isEqualTo(CONDITION_UNSPECIFIED);
    }
    assertThat(judge(disk(500), FAST)).isEqualTo(CONDITION_SLOW_DISK);
  }

  @Test
  void eachRelapseDoublesTheRecoveryUntilAnHourWasGood() {
    for (int seconds : List.of(60, 120, 240, 480, 960, 1_800, 1_800)) {
      assertThat(secondsToRecover()).isEqualTo(seconds);
    }
    for (int second = 0; second < 3_600; second++) {
      assertThat(judge(WELL, FAST)).isEqualTo(CONDITION_UNSPECIFIED);
    }
    assertThat(secondsToRecover()).isEqualTo(60);
  }

  private int secondsToRecover() {
    int seconds = 0;
    for (var now = judge(disk(500), FAST); now != CONDITION_UNSPECIFIED; now = judge(WELL, FAST)) {
      assertThat(now).isEqualTo(seconds++ < 10 ? CONDITION_SLOW_DISK : CONDITION_RECOVERING);
    }
    return seconds;
  }

  @Test
  void anOperatorOverridesTheVerdictAndEndsARecovery() {
    assertThat(verdict.next(WELL, FAST, true).getCondition()).isEqualTo(CONDITION_MARKED);
    assertThat(verdict.next(hung(9_000), FAST, true).getCondition()).isEqualTo(CONDITION_HUNG_DISK);
    assertThat(verdict.next(hung(9_000), FAST, false).getCondition())
        .isEqualTo(CONDITION_HUNG_DISK);
    assertThat(verdict.next(hung(9_000), List.of(), false).getReason()).isEmpty();
    assertThat(judge(WELL, FAST)).isEqualTo(CONDITION_UNSPECIFIED);
  }
}
