package io.flotilla.console.page;

import io.flotilla.client.NodeDescription;
import io.flotilla.sampler.ClusterSample;
import io.flotilla.text.DisplayFormat;
import java.util.List;
import java.util.Locale;

/** A node in a list. */
record NodeRow(
    int id,
    String address,
    boolean up,
    boolean draining,
    String degraded,
    boolean observer,
    int leaders,
    int replicas,
    String disk,
    long diskFree,
    long diskTotal,
    String version,
    String rack,
    boolean metadataLeader,
    List<Kafka> kafka) {

  /** An address for Kafka clients. */
  record Kafka(String listener, String address) {}

  static List<NodeRow> all(ClusterSample sample) {
    return sample.cluster().nodes().stream().map(node -> of(node, sample)).toList();
  }

  private static NodeRow of(NodeDescription node, ClusterSample sample) {
    return new NodeRow(
        node.nodeId(),
        DisplayFormat.address(node.host(), node.port()),
        ClusterSample.up(node),
        node.draining(),
        node.degradedReason(),
        node.observer(),
        node.leaderCount(),
        node.replicaCount(),
        node.diskState().name().toLowerCase(Locale.ROOT),
        node.diskFreeBytes(),
        node.diskTotalBytes(),
        node.version(),
        node.rack(),
        node.nodeId() == sample.cluster().metadataLeader(),
        node.kafkaAddresses().stream()
            .map(at -> new Kafka(at.listener(), DisplayFormat.address(at.host(), at.port())))
            .toList());
  }
}
