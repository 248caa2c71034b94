package io.flotilla.cluster.figures;

import static io.flotilla.junit.Timeouts.SOON;

import io.flotilla.cli.bench.Cost;
import io.flotilla.cli.bench.LoadGenerator;
import io.flotilla.cli.bench.LoadGenerator.Plan;
import io.flotilla.cli.bench.Processes;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.proto.v1.ConsumerGroup;
import io.flotilla.proto.v1.DescribeGroupRequest;
import io.flotilla.proto.v1.GroupState;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * Measures a thousand members in one group, then a thousand groups of two. Each case is measured
 * while all join concurrently, while idle, under load, and when the coordinator's node is killed.
 * The members are generated stubs in this process, so its CPU use worsens the figures.
 */
final class GroupFigures {
  private static final int MEMBERS = Integer.getInteger("figures.members", 1_000);
  private static final int PARTITIONS = 60;
  private static final int CHANNELS_A_NODE = 8;
  private static final int REST_SECONDS = 20;
  private static final int WORK_SECONDS = 20;

  private final TestCluster cluster;
  private double idleBefore;

  GroupFigures(TestCluster cluster) {
    this.cluster = cluster;
  }

  void run() throws InterruptedException {
    cluster.createTopic("crowd", PARTITIONS);
    cluster.createTopic("pairs", 2);
    Cost before = atRest();
    idleBefore = before.cores() / 3;
    say(
        "before: %d MiB resident a node, idle %.1f %% of a core a node",
        before.residentMib(), 100 * idleBefore);
    measure("one group of " + MEMBERS, "crowd", MEMBERS, MEMBERS, 500);
    measure(MEMBERS + " groups of 2", "pairs", 2 * MEMBERS, 2, 2);
  }

  private void measure(String what, String topic, int count, int groupSize, int eventsASecond)
      throws InterruptedException {
    LoadMember.Totals totals = new LoadMember.Totals();
    List<ManagedChannel> channels = channels();
    List<LoadMember> members = new ArrayList<>();
    int groups = count / groupSize;
    int partitions = topic.equals("crowd") ? PARTITIONS : 2;
    Processes.Meter joining = processes().meter();
    long begin = System.nanoTime();
    for (int i = 0; i < count; i++) {
      String group = topic + "-" + i / groupSize;
      LoadMember member = new LoadMember(channels, i, group, topic, totals);
      members.add(member);
      member.open();
    }
    Await.until(what + " joined", SOON, () -> totals.joined.get() >= count);
    long joined = System.nanoTime();
    Await.until(
        what + " have their partitions",
        SOON,
        () ->
            totals.held.values().stream().mapToInt(Integer::intValue).sum() == groups * partitions
                && isStable(topic, groups));
    say(
        "%s: all joined after %.1f s, stable after %.1f s, %.1f CPU-s of three nodes, %d moves",
        what,
        seconds(begin, joined),
        seconds(begin, System.nanoTime()),
        joining.cost(0).cpuSeconds(),
        totals.moved.get());
    Cost rest = atRest();
    double idle = rest.cores() / 3;
    say(
        "%s, at rest: %d MiB a node, idle %.1f %% of a core a node = %.4f %% more a member",
        what, rest.residentMib(), 100 * idle, 100 * (idle - idleBefore) * 3 / count);
    work(what, topic, eventsASecond, totals);
    failOver(what, topic, count, totals);
    members.forEach(LoadMember::close);
    channels.forEach(ManagedChannel::shutdown);
  }

  private void work(String what, String topic, int eventsASecond, LoadMember.Totals totals)
      throws InterruptedException {
    long rate = Math.max(10, eventsASecond);
    Plan plan = new Plan(topic, 1, 1, rate);
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers());
        LoadGenerator load =
            new LoadGenerator(client::producer, plan, (n, due) -> Event.of("key-" + n, "value"))) {
      load.start();
      Processes.Meter meter = processes().meter();
      long commits = totals.committed.get();
      long delivered = totals.delivered.get();
      long begin = System.nanoTime();
      TimeUnit.SECONDS.sleep(WORK_SECONDS);
      double seconds = seconds(begin, System.nanoTime());
      say(
          "%s, at work: %.0f events/s delivered, %.0f commits/s, %.0f %% of a core a node",
          what,
          (totals.delivered.get() - delivered) / seconds,
          (totals.committed.get() - commits) / seconds,
          100 * meter.cost(0).cores() / 3);
    }
  }

  private void failOver(String what, String topic, int count, LoadMember.Totals totals) {
    int victim = describe(topic + "-0").getCoordinatorNode();
    long fenced = totals.fenced.get();
    long begin = System.nanoTime();
    cluster.kill(victim);
    Await.until(
        "members are served again",
        SOON,
        () -> {
          ConsumerGroup group = describe(topic + "-0");
          return group.getCoordinatorNode() != victim
              && group.getMembersList().stream()
                  .allMatch(member -> member.getNode() != 0 && member.getNode() != victim);
        });
    say(
        "%s, coordinator's node killed: every member is served again after %.1f s; "
            + "%d of %d expelled, %d streams broke",
        what,
        seconds(begin, System.nanoTime()),
        totals.fenced.get() - fenced,
        count,
        totals.broken.get());
    cluster.start(victim);
    cluster.awaitReady();
  }

  private boolean isStable(String topic, int groups) {
    return describe(topic + "-0").getState() == GroupState.GROUP_STATE_STABLE
        && describe(topic + "-" + (groups - 1)).getState() == GroupState.GROUP_STATE_STABLE;
  }

  private ConsumerGroup describe(String group) {
    return cluster
        .anyWire()
        .groups()
        .describeGroup(DescribeGroupRequest.newBuilder().setGroup(group).build())
        .getGroup();
  }

  private Cost atRest() throws InterruptedException {
    Processes.Meter meter = processes().meter();
    TimeUnit.SECONDS.sleep(REST_SECONDS);
    return meter.cost(0);
  }

  private List<ManagedChannel> channels() {
    List<ManagedChannel> channels = new ArrayList<>();
    for (int i = 0; i < CHANNELS_A_NODE; i++) {
      cluster
          .ids()
          .forEach(
              node ->
                  channels.add(
                      Grpc.newChannelBuilder(
                              cluster.server(node), InsecureChannelCredentials.create())
                          .build()));
    }
    return channels;
  }

  private Processes processes() {
    return Processes.of(cluster.ids().map(n -> cluster.node(n).pid()).toList());
  }

  private static double seconds(long from, long to) {
    return (to - from) / 1e9;
  }

  @SuppressWarnings("AnnotateFormatMethod") // The annotation needs an extra library.
  private static void say(String format, Object... values) {
    System.out.println(String.format(Locale.ROOT, format, values));
  }
}
