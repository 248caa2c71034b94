package io.flotilla.nodes.work;

import static io.flotilla.nodes.work.StubWorker.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.nodes.fixture.ClusterFixture;
import io.flotilla.proto.v1.ReceiveRequest;
import io.flotilla.proto.v1.SettleRequest;
import io.flotilla.proto.v1.Topic;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Workers that take leases and stop leave a bounded number of dispatchers behind. */
@Tag("campaign")
class AbandonedLeasesTest extends ClusterFixture {
  private static final int PARTITIONS = 40;
  private static final int GROUPS = 30;
  private static final int UNATTENDED_MAX = 256;

  @Test
  void theirLeasesHoldAlsoWithoutADispatcher() throws JMException {
    int ofEarlierTests = dispatchers();
    Topic topic = create(PARTITIONS, 1).getTopic();
    for (int i = 0; i < PARTITIONS; i++) {
      publish(1, topic, i, "job");
    }
    ReceiveRequest.Builder asking =
        ReceiveRequest.newBuilder()
            .addTopics(topic.getName())
            .setMaxJobs(PARTITIONS)
            .setLeaseMs(3_600_000);
    StubWorker last = null;
    for (int i = 0; i < GROUPS; i++) {
      StubWorker worker = new StubWorker(cluster.channel(1), asking.setGroup("group-" + i));
      until(() -> worker.values().size() == PARTITIONS);
      worker.settle(SettleRequest.newBuilder().setStopping(true));
      last = worker;
    }

    await()
        .pollInterval(Duration.ofSeconds(2))
        .atMost(Duration.ofSeconds(20))
        .untilAsserted(
            () -> assertThat(dispatchers()).isBetween(1, ofEarlierTests + 3 * UNATTENDED_MAX));

    try (StubWorker resumed = new StubWorker(cluster.channel(2), asking)) {
      assertThat(last.events().stream().map(resumed::ack)).containsOnly(WorkFixture.OK);
    }
  }

  /** Counts the live ones of all three nodes. */
  private static int dispatchers() throws JMException {
    Object histogram =
        ManagementFactory.getPlatformMBeanServer()
            .invoke(
                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                "gcClassHistogram",
                new Object[] {new String[0]},
                new String[] {String[].class.getName()});
    Matcher line =
        Pattern.compile("(\\d+) +\\d+ +\\S+\\.RunningDispatcher\\s").matcher(histogram.toString());
    return line.find() ? Integer.parseInt(line.group(1)) : 0;
  }
}
