package io.flotilla.client;

import io.flotilla.batch.Murmur2;
import io.flotilla.client.internal.common.Arguments;

/**
 * Computes the partition of a key. Producers of all languages publish there, unless they name a
 * partition themselves. Stateless.
 */
public final class KeyPartition {

  private KeyPartition() {}

  /**
   * The partition of a key.
   *
   * @param partitions how many the topic has, 1 or more
   */
  public static int of(byte[] key, int partitions) {
    Arguments.range("partitions", partitions, 1, Integer.MAX_VALUE);
    return Murmur2.partition(key, partitions);
  }
}
