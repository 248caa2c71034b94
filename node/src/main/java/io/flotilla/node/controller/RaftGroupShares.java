package io.flotilla.node.controller;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import java.util.HashMap;
import java.util.Map;

/** The {@link Shares} of a replica of each Raft group. Immutable. */
final class RaftGroupShares {

  /** Of each node. A cluster that stores, or writes, less than that is balanced by partitions. */
  private static final double STORED_MIN = 1L << 30;

  private static final double WRITTEN_MIN = 1L << 20; // a second

  private final Map<Long, Shares> shares = new HashMap<>();

  RaftGroupShares(MetadataImage image, Map<Long, RaftGroupTraffic.Use> uses) {
    int nodes = image.nodes().size();
    double partitions = image.groups().values().stream().mapToInt(NodeLoad::partitions).sum();
    double stored = uses.values().stream().mapToDouble(use -> use.stored()).sum();
    double written = uses.values().stream().mapToDouble(use -> use.written()).sum();
    for (RaftGroupInfo group : image.groups().values()) {
      RaftGroupTraffic.Use use = uses.getOrDefault(group.group(), RaftGroupTraffic.Use.NONE);
      shares.put(
          group.group(),
          new Shares(
              NodeLoad.partitions(group) / partitions,
              use.stored() / Math.max(nodes * STORED_MIN, stored),
              use.written() / Math.max(nodes * WRITTEN_MIN, written)));
    }
  }

  Shares of(RaftGroupInfo group) {
    return shares.getOrDefault(group.group(), Shares.NONE);
  }
}
