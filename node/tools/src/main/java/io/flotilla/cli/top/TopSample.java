package io.flotilla.cli.top;

import io.flotilla.client.ClusterDescription;
import io.flotilla.client.NodeDescription;
import io.flotilla.client.NodeDescription.DiskState;
import io.flotilla.client.ReplicaDescription;
import io.flotilla.sampler.ClusterSample;
import io.flotilla.sampler.GroupSample;
import io.flotilla.sampler.GroupSampler;
import io.flotilla.sampler.PartitionSample;
import io.flotilla.sampler.TopicSample;
import io.flotilla.text.DisplayFormat;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** One sample of {@code top}. Rates are null in the first sample. */
record TopSample(
    Instant time,
    String clusterId,
    List<NodeRow> nodes,
    List<TopicRow> topics,
    int topicCount,
    boolean truncated,
    List<GroupRow> groups,
    int groupCount,
    int groupsAsked) {

  record NodeRow(
      int node,
      String address,
      String state,
      int leaders,
      int replicas,
      @Nullable Double publishedPerSecond,
      long lagEvents,
      @Nullable Long diskFreeBytes) {}

  record TopicRow(String topic, int partitions, long events, @Nullable Double publishedPerSecond) {}

  /** A consumer group. */
  record GroupRow(
      String group,
      String state,
      int members,
      long lagEvents,
      long lagMs,
      double consumedPerSecond,
      boolean fallingBehind) {}

  private static final int ROWS = 10;

  /** The maximum number of replicas in a cluster description. */
  private static final int REPLICAS_REPORTED_MAX = 10_000;

  /**
   * Builds the output from the samples.
   *
   * @param asked how many groups were sampled this time
   */
  static TopSample of(ClusterSample sample, GroupSampler groups, int asked) {
    ClusterDescription cluster = sample.cluster();
    return new TopSample(
        Instant.ofEpochMilli(sample.atMs()),
        cluster.clusterId(),
        cluster.nodes().stream().map(node -> node(node, sample)).toList(),
        sample.topics().values().stream()
            .sorted(
                Comparator.comparingDouble(TopicSample::perSecond)
                    .thenComparingLong(TopicSample::events)
                    .reversed())
            .limit(ROWS)
            .map(topic -> topic(topic, sample))
            .toList(),
        cluster.topicCount(),
        cluster.replicas().size() >= REPLICAS_REPORTED_MAX,
        groups.all().stream()
            .sorted(
                Comparator.comparingLong(GroupSample::lagMs)
                    .thenComparingLong(GroupSample::lagEvents)
                    .reversed())
            .limit(ROWS)
            .map(TopSample::group)
            .toList(),
        groups.listed().size(),
        asked);
  }

  private static NodeRow node(NodeDescription node, ClusterSample sample) {
    return new NodeRow(
        node.nodeId(),
        DisplayFormat.address(node.host(), node.port()),
        node.state().name().toLowerCase(Locale.ROOT),
        node.leaderCount(),
        node.replicaCount(),
        rate(
            sample,
            sample.topics().values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(partition -> partition.leaderNode() == node.nodeId())
                .mapToDouble(PartitionSample::perSecond)
                .sum()),
        sample.cluster().replicas().stream()
            .filter(replica -> replica.nodeId() == node.nodeId())
            .mapToLong(ReplicaDescription::lagEvents)
            .sum(),
        node.diskState() == DiskState.UNKNOWN ? null : (Long) node.diskFreeBytes());
  }

  private static TopicRow topic(TopicSample topic, ClusterSample sample) {
    return new TopicRow(
        topic.name(), topic.partitions().size(), topic.events(), rate(sample, topic.perSecond()));
  }

  /** The first sample has no rates. */
  private static @Nullable Double rate(ClusterSample sample, double perSecond) {
    return sample.number() == 1 ? null : (Double) perSecond;
  }

  private static GroupRow group(GroupSample sample) {
    return new GroupRow(
        sample.group().name(),
        sample.group().state().name().toLowerCase(Locale.ROOT),
        sample.group().members().size(),
        sample.lagEvents(),
        sample.lagMs(),
        sample.consumed(),
        sample.fallingBehind());
  }
}
