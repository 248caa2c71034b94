package io.flotilla.node.core.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.OpenGroup;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** One user takes as much as it can of a coordinator's tables. Another user still gets a row. */
class GroupSharesTest {
  private static final long MALLORY = 7;
  private static final long VICTOR = 9;

  private final Groups groups = new Groups();

  private long accepted(int attempts, IntFunction<ConsumerGroupCommand.Builder> command) {
    return groups
        .apply(
            IntStream.range(0, attempts)
                .mapToObj(command)
                .toArray(ConsumerGroupCommand.Builder[]::new))
        .stream()
        .filter(outcome -> outcome.getMessage().isEmpty())
        .count();
  }

  private ConsumerGroupCommand.Builder join(long user, String group, int number) {
    return Groups.join(groups.member(user + "-" + number, "t1").setOwner(user)).setGroup(group);
  }

  @Test
  void oneUserGetsHalfOfTheGroups() {
    OpenGroup open = OpenGroup.newBuilder().setOwner(MALLORY).build();

    assertThat(accepted(10_001, i -> Groups.open().setOpen(open).setGroup("m" + i)))
        .isEqualTo(10_000);
    groups.reopen();

    assertThat(accepted(1, i -> join(MALLORY, "more", i))).isZero();
    assertThat(accepted(1, i -> join(VICTOR, "more", i))).isOne();
  }

  @Test
  void oneUserGetsHalfOfTheMembersOfAGroupAndOfACoordinator() {
    assertThat(accepted(1_001, i -> join(MALLORY, "shared", i))).isEqualTo(1_000);
    assertThat(accepted(9_001, i -> join(MALLORY, "m" + i % 100, i))).isEqualTo(9_000);

    assertThat(accepted(1, i -> join(MALLORY, "shared", i))).as("a member resumes").isOne();
    assertThat(accepted(1, i -> join(VICTOR, "shared", i))).isOne();
  }
}
