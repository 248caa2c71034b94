package io.flotilla.client;

/** How a producer compresses its batches. Readers need no setting for it. */
public enum Compression {
  /**
   * No compression: the least work for the client, the most for the network and the nodes' disks.
   */
  NONE,
  /** The smallest batches. The default. */
  ZSTD,
  /** Larger batches than zstd, but less work to compress and decompress. */
  LZ4
}
