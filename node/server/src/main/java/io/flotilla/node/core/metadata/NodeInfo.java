package io.flotilla.node.core.metadata;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.state.v1.KafkaEndpoint;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node's latest registration. Immutable.
 *
 * @param nodeId its configured id, at least 1
 * @param incarnation changes when its disk was wiped
 * @param host where clients and peers reach it
 * @param rack its rack; empty when unknown
 * @param draining its replicas must move to other nodes, and it gets no new ones
 * @param featureLevel the highest {@link io.flotilla.node.model.FeatureLevel} that it supports
 * @param observer it follows the metadata without a vote
 * @param kafka where Kafka clients reach it
 * @param markedDegraded an operator's verdict; null if the node judges itself
 */
public record NodeInfo(
    int nodeId,
    String incarnation,
    String host,
    int grpcPort,
    int raftPort,
    String rack,
    String version,
    boolean draining,
    int featureLevel,
    boolean observer,
    List<KafkaEndpoint> kafka,
    @Nullable Boolean markedDegraded) {

  /** Throws if this node does not support the feature level. */
  public void requireLevel(int level) {
    if (featureLevel < level) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_FEATURE_LEVEL,
          "node "
              + nodeId
              + " runs "
              + version
              + ", which supports feature level "
              + featureLevel
              + " at most: upgrade it first, or remove it");
    }
  }

  /** Its name in Raft groups. */
  public String peerId() {
    return nodeId + "." + incarnation;
  }
}
