package io.flotilla.node.core.offsets;

import static io.flotilla.node.core.log.Machine.P0;
import static io.flotilla.node.core.offsets.CommittedOffsetsTest.claim;
import static io.flotilla.node.core.offsets.CommittedOffsetsTest.commit;
import static io.flotilla.node.core.offsets.CommittedOffsetsTest.delete;
import static io.flotilla.node.core.offsets.CommittedOffsetsTest.on;
import static io.flotilla.node.core.offsets.CommittedOffsetsTest.reset;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.core.StoreRows;
import io.flotilla.node.core.log.KeyPrefix;
import io.flotilla.node.core.log.Machine;
import io.flotilla.node.core.log.RowKind;
import io.flotilla.proto.state.v1.ClaimOffset;
import io.flotilla.proto.state.v1.EndResumePoints;
import io.flotilla.proto.state.v1.OffsetCommand;
import io.flotilla.proto.state.v1.ResumePoint;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ResumePointsTest {
  private final Machine machine = new Machine();

  private void apply(OffsetCommand.Builder command) {
    var outcome = machine.apply(Machine.command(machine.timeMs, on(command))).getOutcomes(0);
    assertThat(outcome.getError()).isEqualTo(ErrorReason.ERROR_REASON_UNSPECIFIED);
  }

  private static OffsetCommand.Builder resume(long generation, long reader) {
    return CommittedOffsetsTest.of(generation)
        .setResume(ResumePoint.newBuilder().setReader(reader).setEndUnixMs(9));
  }

  private static OffsetCommand.Builder fence(long generation) {
    return CommittedOffsetsTest.of(generation)
        .setClaim(ClaimOffset.newBuilder().setFenceOnly(true));
  }

  private Map<String, ResumePoint> points(long reader) {
    return ResumePoints.of(machine.store, KeyPrefix.of(machine.store, P0), reader);
  }

  private ResumePoint point(String group) {
    return requireNonNull(points(7).get(group));
  }

  static List<OffsetCommand.Builder> endings() {
    return List.of(
        commit(1, 0), claim(2, 0), reset(2, 0), delete(2, 0), fence(2).setBornGeneration(2));
  }

  @ParameterizedTest
  @MethodSource("endings")
  void theyGoWhenTheGroupGetsAnOffsetOrIsGone(OffsetCommand.Builder ending) {
    apply(resume(1, 7));
    apply(resume(1, -1));
    assertThat(points(-1)).containsOnlyKeys("g");

    apply(ending);

    assertThat(StoreRows.of(machine.store, P0, RowKind.RESUME_POINTS)).isEmpty();
  }

  /** A cooperative member keeps its partition in a new generation, and does not ask again. */
  @Test
  void aLaterGenerationNeitherEndsNorFencesOne() {
    apply(resume(1, 7));
    apply(fence(2));
    apply(resume(1, 8));

    assertThat(List.of(points(7), points(8))).allMatch(one -> one.containsKey("g"));
  }

  @Test
  void aGroupWithAnOffsetGetsNone() {
    apply(commit(1, 0));
    apply(resume(1, 7));

    assertThat(points(7)).isEmpty();
  }

  @Test
  void oneThatWasSetAgainOutlastsTheEndOfTheOthers() {
    apply(resume(1, 7));
    apply(resume(1, 7).setGroup("other"));
    var end = EndResumePoints.newBuilder().setReader(7);
    end.setVersion(point("other").getVersion());
    apply(resume(1, 7));

    apply(OffsetCommand.newBuilder().setEndResume(end));

    assertThat(points(7)).containsOnlyKeys("g");
  }

  @Test
  void aGroupKeepsItsNewest() {
    for (int reader = 1; reader <= ResumePoints.READERS_MAX + 1; reader++) {
      apply(resume(1, reader));
    }

    assertThat(points(1)).isEmpty();
    assertThat(StoreRows.of(machine.store, P0, RowKind.RESUME_POINTS))
        .hasSize(ResumePoints.READERS_MAX);
  }
}
