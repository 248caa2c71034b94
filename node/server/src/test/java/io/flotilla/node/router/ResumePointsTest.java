package io.flotilla.node.router;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.model.NodeClock;
import io.flotilla.node.model.PartitionId;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** All clients have one client id, and differ only in their connections. */
class ResumePointsTest {
  private static final PartitionId ID = new PartitionId(1, 0);
  private static final int MEMBER = 1;
  private static final int OTHER = 2;
  private static final int MONITOR = 3;

  private final Set<String> committed = new HashSet<>();
  private long aheadMs;
  private final ResumePoints points =
      new ResumePoints(
          new NodeClock() {
            @Override
            public long aheadMs() {
              return aheadMs;
            }
          });

  private void begin(String group, long generation) {
    points.add(7, ID, new ResumePoints.Start(group, generation, 1_000), ResumePoints.VALID);
  }

  private long ask(int connection) {
    return points.answer(7, ID, connection, committed::contains);
  }

  @Test
  void noOtherClientEndsAPoint() {
    begin("g", 5);
    ask(MONITOR);
    ask(OTHER);
    points.fetches(7, ID, OTHER);

    assertThat(List.of(ask(OTHER), ask(MEMBER), ask(MEMBER))).containsExactly(0L, 1_000L, 1_000L);
    points.fetches(7, ID, MEMBER);
    assertThat(ask(MEMBER)).isZero();
  }

  @Test
  void itEndsWhenAllGroupsHaveCommitted() {
    List<String> groups = IntStream.range(0, 50).mapToObj(i -> "g" + i).toList();
    groups.forEach(group -> begin(group, 5));

    for (String group : groups.reversed()) {
      assertThat(ask(MEMBER)).isEqualTo(1_000);
      committed.add(group);
    }
    assertThat(ask(MONITOR)).isZero();
  }

  @Test
  void pointsThatDoNotFitHoldForTheirWholeTopicUntilTheirTimeIsOver() {
    int partitions = 3_000;
    String name = "g".repeat(200);
    for (int partition = 0; partition < partitions; partition++) {
      for (int group = 0; group < 100; group++) {
        var start = new ResumePoints.Start(name + group, 1, 1_000);
        points.add(7, new PartitionId(1, partition), start, ResumePoints.VALID);
      }
    }

    aheadMs = 30_000;
    for (int one = 0; one < partitions; one++) {
      assertThat(points.answer(7, new PartitionId(1, one), MEMBER, _ -> false)).isEqualTo(1_000);
    }
    assertThat(points.answer(7, new PartitionId(2, 0), MEMBER, _ -> false)).isZero();
    assertThat(points.answer(8, ID, MEMBER, _ -> false)).isZero();
    long kept =
        IntStream.range(0, partitions)
            .mapToObj(one -> new PartitionId(1, one))
            .filter(id -> {
              points.fetches(7, id, MEMBER);
              return points.answer(7, id, MEMBER, _ -> false) == 0;
            })
            .count();
    assertThat(kept * 100 * name.length()).isBetween(1L, ResumePoints.BYTES_MAX);
    aheadMs = 70_000;
    assertThat(ask(OTHER)).isZero();
  }

  @Test
  void noValidPointIsForgotten() {
    int readers = 4 * ResumePoints.PUSHED_OUT_MAX;
    for (int reader = 0; reader < readers; reader++) {
      points.add(reader, ID, new ResumePoints.Start("g", 1, 1_000), ResumePoints.VALID);
    }

    assertThat(IntStream.range(0, readers).mapToLong(one -> points.answer(one, ID, 1, _ -> false)))
        .containsOnly(1_000L);
    assertThat(points.isFull()).isTrue();
    aheadMs = 70_000;
    assertThat(points.isFull()).isFalse();
  }

  @Test
  void aPointThatComesLateEndsWithTheOthers() {
    points.add(7, ID, new ResumePoints.Start("g", 5, 1_000), Duration.ofSeconds(9));
    assertThat(ask(MEMBER)).isEqualTo(1_000);
    aheadMs = 9_000;
    assertThat(ask(MEMBER)).isZero();
  }

  @Test
  void aMemberThatRepeatsItsRequestForOverAMinuteKeepsItsPoint() {
    for (; aheadMs <= 140_000; aheadMs += 70_000) {
      begin("g", 5);
      assertThat(ask(MEMBER)).isEqualTo(1_000);
    }
  }

  @Test
  void aGroupThatNeverCommitsBeginsOnceInEachGeneration() {
    begin("g", 5);
    points.fetches(7, ID, MEMBER);
    aheadMs = 60_000;

    begin("g", 5);
    assertThat(ask(MONITOR)).isZero();
    begin("g", 6);
    assertThat(ask(MEMBER)).isEqualTo(1_000);
  }
}
