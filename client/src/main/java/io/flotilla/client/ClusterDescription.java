package io.flotilla.client;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of the cluster at one moment.
 *
 * @param clusterId the id chosen at the cluster's first start
 * @param revision the metadata revision
 * @param nodes the nodes, by id
 * @param metadataLeader the node that leads the metadata; 0 when none is known
 * @param metadataTerm the term in which it leads
 * @param topicCount how many topics
 * @param partitionCount how many partitions
 * @param replicas sorted by topic, partition and node; empty unless requested
 * @param answeredBy the node that answered
 * @param topicAutoCreate whether producers create missing topics; meant for development
 * @param metadataVoters the nodes whose votes count for the metadata; one with a new or damaged
 *     disk is missing until it has caught up
 * @param clock the time on the node that answered; null unless replicas were requested
 * @param features which features may be used
 * @param runningMoves the progress of each running operation, and the replicas that are moving to
 *     other nodes, as text; empty unless replicas were requested
 * @param stuckMoves the replicas that are missing, or should move but cannot, with the reasons, as
 *     text; empty unless replicas were requested
 * @param securityWarnings such as an expiring certificate; empty unless replicas were requested
 * @param mismatches what does not belong to the cluster's history; empty unless replicas were
 *     requested
 * @param partitionsAwaitingReplicas how many partitions have fewer replicas than their topic's
 *     replication factor, because it was raised; 0 unless replicas were requested
 */
public record ClusterDescription(
    String clusterId,
    long revision,
    List<NodeDescription> nodes,
    int metadataLeader,
    long metadataTerm,
    int topicCount,
    int partitionCount,
    List<ReplicaDescription> replicas,
    int answeredBy,
    boolean topicAutoCreate,
    List<Integer> metadataVoters,
    @Nullable Instant clock,
    FeatureLevels features,
    List<String> runningMoves,
    List<String> stuckMoves,
    List<String> securityWarnings,
    Mismatches mismatches,
    int partitionsAwaitingReplicas) {

  /**
   * Data and nodes of other histories or clusters, as text.
   *
   * @param divergedReplicas replicas that contradict their leaders, and have stopped
   * @param rejectedNodes nodes of other clusters, and second processes with a node's id
   * @param setAside folders with events that the cluster may lack
   */
  public record Mismatches(
      List<String> divergedReplicas, List<String> rejectedNodes, List<String> setAside) {
    /** No mismatch. */
    public static final Mismatches NONE = new Mismatches(List.of(), List.of(), List.of());

    public Mismatches {
      divergedReplicas = List.copyOf(divergedReplicas);
      rejectedNodes = List.copyOf(rejectedNodes);
      setAside = List.copyOf(setAside);
    }
  }

  public ClusterDescription {
    nodes = List.copyOf(nodes);
    replicas = List.copyOf(replicas);
    runningMoves = List.copyOf(runningMoves);
    stuckMoves = List.copyOf(stuckMoves);
    securityWarnings = List.copyOf(securityWarnings);
    metadataVoters = List.copyOf(metadataVoters);
  }
}
