package io.flotilla.node.core.group;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupState;
import io.flotilla.proto.state.v1.ImportGroup;
import io.flotilla.proto.state.v1.OpenGroup;
import io.flotilla.proto.state.v1.UpdateTopics;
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

  private static ConsumerGroupCommand.Builder restored() {
    ImportGroup.Builder group = ImportGroup.newBuilder().setOwner(MALLORY);
    IntStream.range(1, 1_000).forEach(id -> group.addTopics(Groups.known("t" + id, 1)));
    return ConsumerGroupCommand.newBuilder().setGroup("restored").setImportGroup(group);
  }

  @Test
  void oneUserGetsHalfOfTheGroups() {
    OpenGroup open = OpenGroup.newBuilder().setOwner(MALLORY).build();

    assertThat(accepted(10_001, i -> Groups.open().setOpen(open).setGroup("m" + i)))
        .isEqualTo(10_000);
    groups.reopen();

    assertThat(accepted(1, i -> join(MALLORY, "more", i))).isZero();
    assertThat(accepted(1, i -> join(VICTOR, "more", i))).isOne();
    assertThat(accepted(1, i -> restored())).as("a restore ignores the shares").isOne();
  }

  /** At the source, offsets without a member and unread new topics take none of this memory. */
  @Test
  void restoredGroupsWithManyTopicsDoNotStopTheRestore() {
    ImportGroup.Builder large = restored().getImportGroup().toBuilder();
    large.getTopicsBuilderList().forEach(topic -> topic.setName("x".repeat(240)));
    large.addSubscriptionsBuilder().setPattern("t*").setFirstNewTopicId(1_000);
    ImportGroup built = large.build();

    assertThat(accepted(120, i -> Groups.open().setImportGroup(built).setGroup("m" + i)))
        .isEqualTo(120);
    accepted(1, i -> Groups.open().setImportGroup(large.setOwner(VICTOR)));

    assertThat(groups.image().state().getLeftCount()).isEqualTo(999);
    ConsumerGroupState last = requireNonNull(groups.images().get("m119")).state();
    assertThat(Discovery.isNew(last, 1, "t1")).as("it skips no event").isTrue();
  }

  @Test
  void oneUserGetsHalfOfTheMembersOfAGroupAndOfACoordinator() {
    assertThat(accepted(1_001, i -> join(MALLORY, "shared", i))).isEqualTo(1_000);
    assertThat(accepted(9_001, i -> join(MALLORY, "m" + i % 100, i))).isEqualTo(9_000);

    assertThat(accepted(1, i -> join(MALLORY, "shared", i))).as("a member resumes").isOne();
    assertThat(accepted(1, i -> join(VICTOR, "shared", i))).isOne();
  }

  @Test
  void longSubscriptionsTakeHalfOfTheMemoryUntilTheirGroupsAreDeleted() {
    String[] names =
        IntStream.range(100, 200).mapToObj(i -> "x".repeat(197) + i).toArray(String[]::new);
    IntFunction<ConsumerGroupCommand.Builder> large =
        i -> Groups.join(groups.member("m", names).setOwner(MALLORY)).setGroup("m" + i);
    assertThat(accepted(400, large)).isBetween(250L, 300L);
    groups.reopen();

    assertThat(groups.apply(large.apply(400)).get(0).getMessage()).contains("too much memory");
    assertThat(accepted(1, i -> restored())).as("a restore ignores the shares").isOne();
    assertThat(accepted(1, i -> join(VICTOR, "more", i))).isOne();

    accepted(50, i -> Groups.remove("m", true).setGroup("m" + i));
    accepted(50, i -> Groups.delete(0).setGroup("m" + i));
    assertThat(accepted(1, large)).isOne();
  }

  @Test
  void aTopicThatAppearsLaterCountsForTheMemoryOfItsReaders() {
    accepted(20, i -> join(MALLORY, "m" + i, i));
    accepted(1, i -> join(VICTOR, "v", i));
    UpdateTopics.Builder wide = UpdateTopics.newBuilder().addTopics(Groups.known("t1", 5_000));

    assertThat(accepted(20, i -> Groups.update(wide).setGroup("m" + i))).isEqualTo(16);
    assertThat(accepted(1, i -> Groups.update(wide).setGroup("v"))).isOne();

    var replaced = UpdateTopics.newBuilder().addGone(1).addTopics(Groups.known("t2", 5_000));
    accepted(16, i -> Groups.update(replaced).setGroup("m" + i));
    assertThat(accepted(1, i -> Groups.update(wide).setGroup("m19"))).as("room again").isOne();
  }
}
