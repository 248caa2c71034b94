package io.flotilla.cli.cluster;

import io.flotilla.client.ClusterDescription;
import io.flotilla.client.NodeDescription;
import io.flotilla.client.NodeDescription.DiskState;
import io.flotilla.client.ReplicaDescription;
import io.flotilla.client.ReplicaDescription.Role;
import io.flotilla.text.DisplayFormat;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The output of {@code cluster describe}. */
record ClusterDetail(
    String clusterId,
    long revision,
    @Nullable Integer metadataLeader,
    long metadataTerm,
    int topics,
    int partitions,
    int answeredBy,
    List<NodeRow> nodes,
    List<ReplicaRow> replicas) {

  record NodeRow(
      int node,
      String address,
      String state,
      boolean draining,
      @Nullable String degraded,
      boolean observer,
      int leaders,
      int replicas,
      String version,
      String incarnation,
      @Nullable String rack,
      @Nullable String disk,
      @Nullable Long diskFreeBytes,
      @Nullable Long diskTotalBytes,
      List<KafkaRow> kafka) {}

  /** A node's address for Kafka clients. */
  record KafkaRow(String listener, String address) {}

  /** A partition replica, as its node reports it. Fields are null if the node does not respond. */
  record ReplicaRow(
      String topic,
      int partition,
      int node,
      String role,
      @Nullable Long term,
      @Nullable Long logStart,
      @Nullable Long end,
      @Nullable Long lagEvents,
      @Nullable Long appliedIndex) {}

  static ClusterDetail of(ClusterDescription cluster) {
    return new ClusterDetail(
        cluster.clusterId(),
        cluster.revision(),
        cluster.metadataLeader() == 0 ? null : cluster.metadataLeader(),
        cluster.metadataTerm(),
        cluster.topicCount(),
        cluster.partitionCount(),
        cluster.answeredBy(),
        cluster.nodes().stream().map(ClusterDetail::node).toList(),
        cluster.replicas().stream()
            .map(ClusterDetail::replica)
            .sorted(Comparator.comparingLong(ClusterDetail::worst).reversed())
            .toList());
  }

  /** The sort key: replicas that did not report first, then by lag. Ties stay in name order. */
  private static long worst(ReplicaRow replica) {
    return replica.lagEvents() == null ? Long.MAX_VALUE : replica.lagEvents();
  }

  private static NodeRow node(NodeDescription node) {
    boolean silent = node.diskState() == DiskState.UNKNOWN;
    return new NodeRow(
        node.nodeId(),
        DisplayFormat.address(node.host(), node.port()),
        node.state().name().toLowerCase(Locale.ROOT),
        node.draining(),
        node.degradedReason().isEmpty() ? null : node.degradedReason(),
        node.observer(),
        node.leaderCount(),
        node.replicaCount(),
        node.version(),
        node.incarnation(),
        node.rack().isEmpty() ? null : node.rack(),
        silent ? null : node.diskState().name().toLowerCase(Locale.ROOT),
        silent ? null : (Long) node.diskFreeBytes(),
        silent ? null : (Long) node.diskTotalBytes(),
        node.kafkaAddresses().stream()
            .map(at -> new KafkaRow(at.listener(), DisplayFormat.address(at.host(), at.port())))
            .toList());
  }

  private static ReplicaRow replica(ReplicaDescription replica) {
    boolean silent = replica.role() == Role.UNKNOWN;
    return new ReplicaRow(
        replica.topic(),
        replica.partition(),
        replica.nodeId(),
        replica.role().name().toLowerCase(Locale.ROOT),
        silent ? null : (Long) replica.term(),
        silent ? null : (Long) replica.logStartOffset(),
        silent ? null : (Long) replica.highWatermark(),
        silent ? null : (Long) replica.lagEvents(),
        silent ? null : (Long) replica.appliedIndex());
  }
}
