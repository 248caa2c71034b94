package io.flotilla.client;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@link Admin#recoverCluster}, or its plan.
 *
 * @param partitions those that lost the majority of their replicas, by topic and partition
 * @param lostNodes the nodes whose replicas are given up, in ascending order
 * @param metadataNode the node whose copy of the metadata counts; null: the metadata has its
 *     majority
 * @param forgottenTopics topics that are newer than that copy: they are deleted with all their
 *     events
 */
public record ClusterRecovery(
    List<Copy> partitions,
    List<Integer> lostNodes,
    @Nullable Integer metadataNode,
    List<String> forgottenTopics) {

  public ClusterRecovery {
    partitions = List.copyOf(partitions);
    lostNodes = List.copyOf(lostNodes);
    forgottenTopics = List.copyOf(forgottenTopics);
  }

  /** Nothing can be recovered, or has to be. */
  public boolean isEmpty() {
    return lostNodes.isEmpty();
  }

  /**
   * The copy of a partition that goes on.
   *
   * @param nodeId where it is; null: there is none left
   * @param endOffset the first offset behind its events
   * @param newestEvent when the last of them was appended, what came later is lost; null: it has no
   *     events
   */
  public record Copy(
      String topic,
      int partition,
      @Nullable Integer nodeId,
      long endOffset,
      @Nullable Instant newestEvent) {}
}
