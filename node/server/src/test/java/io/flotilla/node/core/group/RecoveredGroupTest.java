package io.flotilla.node.core.group;

import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_GROUP_NOT_FOUND;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** A coordinator's state machine after a forced recovery has raised the minimum generation. */
class RecoveredGroupTest {

  private final Groups groups = new Groups().topic("t1", 1);

  @Test
  void earlierMembersAreRemovedOnce() {
    groups.apply(groups.join("a", "t1"));
    groups.apply(groups.join("b", "t1").setGenerationMin(100));
    groups.apply(groups.join("c", "t1").setGenerationMin(100));

    assertThat(groups.picture()).isEqualTo("gen 101 | b: 1-0@101 | c:");
    assertThat(groups.image().state().getBornGeneration()).isOne();
  }

  @Test
  void aLostGroupIsRestoredUntilItIsDeleted() {
    var restore = Groups.restore(7).setGenerationMin(100);
    assertThat(groups.apply(restore).get(0).getBornGeneration()).isOne();

    groups.apply(Groups.delete(0));

    assertThat(groups.apply(restore).get(0).getError()).isEqualTo(ERROR_REASON_GROUP_NOT_FOUND);
  }

  @Test
  void onlyAFencedClaimOfTheCurrentOwnerSkipsGenerations() {
    groups.apply(groups.join("a", "t1"));
    long assignedIn = groups.image().state().getGeneration();
    var report = Groups.restore(7);
    report.getRestoreBuilder().getFencedClaimBuilder().setTopicId(1).setGeneration(assignedIn);

    groups.apply(report);
    groups.apply(groups.join("b", "t1"));
    groups.apply(report);

    assertThat(groups.picture()).isEqualTo("gen 9 | b: 1-0@9");
  }

  @Test
  void aKafkaCommitThatAnUnknownGenerationFencedSkipsGenerations() {
    groups.apply(groups.join("a", "t1"));
    var report = Groups.restore(7);
    report.getRestoreBuilder().setSkipIfBehind(true);

    groups.apply(report);
    groups.apply(groups.join("b", "t1"));
    groups.apply(report);

    assertThat(groups.picture()).isEqualTo("gen 9 | b: 1-0@9");
  }

  @Test
  void withoutARecoveryNoGroupIsRestored() {
    assertThat(groups.apply(Groups.restore(7)).get(0).getError())
        .isEqualTo(ERROR_REASON_GROUP_NOT_FOUND);
  }
}
