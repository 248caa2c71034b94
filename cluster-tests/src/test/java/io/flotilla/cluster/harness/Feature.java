package io.flotilla.cluster.harness;

/** What the machines of a {@link TestCluster} can have. A test is skipped where they cannot. */
public enum Feature {
  /** A network whose links can be cut or degraded. */
  NETWORK,
  /** That network has only IPv6 addresses. */
  IPV6,
  /** Clocks that can jump. */
  CLOCKS,
  /** Syncs that can be delayed; see {@link TestCluster#syncs}. */
  SLOW_SYNCS,
  /** The disks of {@link TestCluster#onDisks} have XFS instead of ext4. It needs 300 MiB. */
  XFS,
  /** A port for Kafka clients on each node. */
  KAFKA
}
