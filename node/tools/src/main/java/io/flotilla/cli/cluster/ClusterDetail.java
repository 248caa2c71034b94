package io.flotilla.cli.cluster;

import io.flotilla.cli.output.Doc;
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
@Doc("The cluster's nodes and replicas. Replicas with the largest lag come first.")
record ClusterDetail(
    @Doc("The cluster's id, chosen at its first start.") String clusterId,
    @Doc("Revision of the metadata.") long revision,
    @Doc("The node that leads the metadata; null when none is known.")
        @Nullable Integer metadataLeader,
    @Doc("The term in which it leads.") long metadataTerm,
    @Doc("How many topics there are.") int topics,
    @Doc("How many partitions there are.") int partitions,
    @Doc("The node that responded.") int answeredBy,
    @Doc("The nodes, by id.") List<NodeRow> nodes,
    @Doc("The replicas, the largest lag first.") List<ReplicaRow> replicas) {

  /** One node. */
  @Doc("A node.")
  record NodeRow(
      @Doc("Its id.") int node,
      @Doc("Host and client port.") String address,
      @Doc("up, unreachable or unknown.") String state,
      @Doc("Its replicas move to other nodes, and it gets no new ones.") boolean draining,
      @Doc("Why it should lead nothing; null if it is not degraded.") @Nullable String degraded,
      @Doc("It fetches the metadata and does not vote. Five other nodes are the voters.")
          boolean observer,
      @Doc("How many partitions it leads.") int leaders,
      @Doc("How many replicas it holds.") int replicas,
      @Doc("Version of its software.") String version,
      @Doc("A random number that changes when its disk is replaced.") String incarnation,
      @Doc("Its rack; null if not set.") @Nullable String rack,
      @Doc("Disk state: normal, warn or full; null if the node does not respond.")
          @Nullable String disk,
      @Doc("Free disk space, in bytes.") @Nullable Long diskFreeBytes,
      @Doc("Disk size, in bytes.") @Nullable Long diskTotalBytes,
      @Doc("Where Kafka clients reach it.") List<KafkaRow> kafka) {}

  /** One Kafka listener of one node. */
  @Doc("A node's address for Kafka clients.")
  record KafkaRow(
      @Doc("The listener: main or external.") String listener,
      @Doc("The advertised host and port.") String address) {}

  /** One replica of one partition. */
  @Doc("A partition replica, as its node reports it. Fields are null if the node does not respond.")
  record ReplicaRow(
      @Doc("The topic.") String topic,
      @Doc("The partition.") int partition,
      @Doc("The node that holds it.") int node,
      @Doc("leader, follower, candidate, joining (being rebuilt) or unknown.") String role,
      @Doc("Its Raft term.") @Nullable Long term,
      @Doc("The log start: the first retained offset.") @Nullable Long logStart,
      @Doc("The high watermark: the first offset it cannot read yet.") @Nullable Long end,
      @Doc("How many events it is behind the leader.") @Nullable Long lagEvents,
      @Doc("The Raft index it has applied.") @Nullable Long appliedIndex) {}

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
