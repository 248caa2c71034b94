package io.flotilla.node.core.log;

import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.WriteBatch;
import java.util.Arrays;

/**
 * Writes the time index, table TIMES: the largest timestamp of each block of offsets. A block of
 * level 1 covers 256 offsets. A block of each higher level covers 256 blocks of the level below. A
 * batch belongs to the block in which it starts. Block 0 has no row above level 1, so a short log
 * needs only one row. Confined to the apply thread; its fields are a cache of the store.
 *
 * <p>A row's timestamp may be too high (after a trim, for example), but never too low. {@link
 * TimeSearch} then finds nothing in that block, and continues.
 */
final class TimeBlocks {

  /** 256 blocks of a level make one of the next. */
  static final int FAN_OUT_BITS = 8;

  /** The highest level with rows. One block of the next level would cover all possible offsets. */
  static final int LEVEL_MAX = 7;

  private static final long NONE = -1;

  private final KeyPrefix prefix;
  // For each level: the block of the last append, and its maximum timestamp.
  private final long[] blocks = new long[LEVEL_MAX + 1];
  private final long[] maxima = new long[LEVEL_MAX + 1];

  TimeBlocks(KeyPrefix prefix) {
    this.prefix = prefix;
    Arrays.fill(blocks, NONE);
  }

  /** The block of a level that an offset is in. */
  static long block(int level, long offset) {
    return level > LEVEL_MAX ? 0 : offset >>> (FAN_OUT_BITS * level);
  }

  /** Records an appended batch. {@code maxTimestampMs} is the upper bound of its events' times. */
  void appended(long firstOffset, long maxTimestampMs, WriteBatch batch) {
    for (int level = 1; level == 1 || block(level, firstOffset) > 0; level++) {
      long block = block(level, firstOffset);
      byte[] key = Keys.of(prefix.number(), level, block);
      if (blocks[level] != block) {
        // Offsets only increase, so a block after the cached one has no row yet.
        byte[] row = blocks[level] == NONE ? batch.get(Table.TIMES, key) : null;
        blocks[level] = block;
        maxima[level] = row == null ? NONE : Keys.number(row, 0);
      }
      if (maxTimestampMs > maxima[level]) {
        maxima[level] = maxTimestampMs;
        batch.put(Table.TIMES, key, Keys.of(maxTimestampMs));
      }
    }
  }

  /**
   * Removes the blocks entirely below the batch that contains the log start.
   *
   * @param from the start of the batch that contained the previous log start
   * @param to the start of the batch that contains the new log start
   */
  static void trimmed(KeyPrefix prefix, long from, long to, WriteBatch batch) {
    long id = prefix.number();
    for (int level = 1; level == 1 || block(level, to) > 0; level++) {
      batch.deleteRange(
          Table.TIMES,
          Keys.of(id, level, block(level, from)),
          Keys.of(id, level, block(level, to)));
    }
  }
}
