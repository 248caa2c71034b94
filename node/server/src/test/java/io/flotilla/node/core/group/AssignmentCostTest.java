package io.flotilla.node.core.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.core.Applied;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupOutcome;
import io.flotilla.proto.state.v1.GroupTopic;
import io.flotilla.proto.state.v1.JoinMember;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.PartitionRacks;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** One user builds the groups that are most costly to assign. No change of them takes long. */
class AssignmentCostTest {
  private static final long CPU_MS_MAX = 2_000;

  private final Groups groups = new Groups();

  private JoinMember.Builder member(int number, String... topics) {
    return groups.member("m" + number, topics).setOwner(7);
  }

  private void join(int members, IntFunction<JoinMember.Builder> member) {
    groups.apply(
        IntStream.range(0, members)
            .mapToObj(i -> Groups.join(member.apply(i)))
            .toArray(ConsumerGroupCommand.Builder[]::new));
  }

  private void assertQuick(String what, ConsumerGroupCommand.Builder command) {
    assertQuick(what, CPU_MS_MAX, command);
  }

  private void assertQuick(String what, long msMax, ConsumerGroupCommand.Builder command) {
    long before = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    ConsumerGroupOutcome outcome = groups.apply(command).get(0);
    long ms = (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - before) / 1_000_000;
    System.out.printf("%s: %d ms of CPU time%n", what, ms);
    assertThat(outcome.getMessage()).isEmpty();
    assertThat(ms).as(what).isLessThan(msMax);
  }

  private static List<GroupTopic> topics(int count, int partitions, IntFunction<String> name) {
    return IntStream.rangeClosed(1, count)
        .mapToObj(i -> Groups.known("t" + i, partitions).toBuilder().setName(name.apply(i)).build())
        .toList();
  }

  @Test
  void aSecondMemberTakesHalfOfTheMostPartitions() {
    groups.topic("t1", 10_000).topic("t2", 10_000);
    join(1, i -> member(i, "t*"));

    assertQuick("half of the partitions move", Groups.join(member(1, "t*")));

    assertThat(groups.image().members().values()).allMatch(one -> one.getTargetCount() == 10_000);
  }

  /** Topics 5 and 6 are named "-0-2-" and "-1-2-", by their bits. A member chooses some bits. */
  @Test
  void eachTopicHasOtherSubscribers() {
    Random random = new Random(1);
    join(999, i -> member(i, "*-" + random.nextInt(9) + "-*", "*-" + random.nextInt(9) + "-*"));
    List<GroupTopic> topics =
        topics(
            500,
            40,
            i ->
                IntStream.range(0, 9)
                    .filter(bit -> (i >> bit & 1) == 1)
                    .mapToObj(bit -> bit + "-")
                    .reduce("-", String::concat));

    assertQuick("different subscribers", Groups.join(member(999, "*").addAllKnownTopics(topics)));
    assertThat(Groups.owned(groups.image())).hasSize(20_000);
  }

  /** Each member shares a topic with the next one, so partitions move along the whole chain. */
  @Test
  void membersFormAChain() {
    List<GroupTopic> topics = topics(400, 50, i -> "t" + i);
    join(400, i -> member(i, "t" + (i + 1)).addKnownTopics(topics.get(i)));
    join(400, i -> member(i, "t" + (i + 1), "t" + Math.min(400, i + 2)));
    join(598, i -> member(400 + i, "t1"));

    assertQuick("a chain", Groups.join(member(999, "t400")));
    assertThat(Groups.owned(groups.image())).hasSize(20_000);
  }

  @Test
  void noMemberIsInTheRackOfAReplica() {
    join(999, i -> member(i, "t*").setAssignor(PartitionAssignor.RACK_AWARE).setRack("r" + i));
    var racks = PartitionRacks.newBuilder().addAllRacks(List.of("a", "b", "c")).build();
    GroupTopic wide =
        Groups.known("t1", 20_000).toBuilder()
            .addAllRacks(Collections.nCopies(20_000, racks))
            .build();

    assertQuick("other racks", Groups.join(member(999, "t*").addKnownTopics(wide)));
  }

  /** The patterns of the second round are all different, and exceed the limit of a group. */
  @Test
  void membersHaveManyPatternsThatMatchNothing() {
    for (int kinds : List.of(8, 990)) {
      join(
          990,
          i ->
              member(
                  i,
                  IntStream.range(0, 60)
                      .mapToObj(j -> "*aa" + i % kinds + "b" + j + "*")
                      .toArray(String[]::new)));
    }
    List<GroupTopic> topics = topics(500, 1, i -> "a".repeat(190) + i);

    assertQuick(
        "many patterns", 3 * CPU_MS_MAX, Groups.join(member(999, "a*").addAllKnownTopics(topics)));
  }

  @Test
  void joiningAndAssigningAreChargedToTheUserOfTheCommand() {
    List<Long> charged = new ArrayList<>();
    ConsumerGroupMachine machine =
        new ConsumerGroupMachine(
            1,
            groups.store,
            names -> {},
            (work, owner) -> {
              charged.add(owner);
              work.run();
            });
    var join = PartitionCommand.newBuilder().setConsumerGroup(groups.join("m", "t1").setOwner(7));

    try (WriteBatch batch = groups.store.newBatch()) {
      machine.apply(new Applied(1, 1), List.of(join.build()), batch);
    }
    assertThat(charged).containsExactly(7L, 7L);
  }

  @Test
  void aGroupHasAtMostFiveHundredDifferentPatterns() {
    join(500, i -> member(i, "p" + i + "*"));

    assertThat(groups.apply(Groups.join(member(500, "q*"))).get(0).getMessage())
        .contains("501 different names and patterns");
    assertThat(groups.apply(Groups.join(member(500, "p1*"))).get(0).getMessage()).isEmpty();
  }
}
