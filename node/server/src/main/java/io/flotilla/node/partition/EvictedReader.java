package io.flotilla.node.partition;

import io.flotilla.batch.BatchOffsets;
import io.flotilla.node.core.log.EvictedBlocks;
import io.flotilla.node.core.log.LogReader;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.Segment;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One user's read or search in a log that may have evicted events. Where a block is not in the
 * cache yet, it throws {@link NotLoaded}. Confined to one thread at a time.
 */
final class EvictedReader implements EvictedBlocks {
  /** With 30 ms for a request, this many blocks at a time give well over 50 MB/s. */
  private static final int AHEAD_BLOCKS = 6;

  /** A search reads ahead once it has needed this many blocks. */
  private static final int SEARCH_BLOCKS = 3;

  final LogReader log;
  private final BlockCache cache;
  private final String user;
  private final boolean searches;
  private BlockCache.@Nullable Key last;
  private long lastEnd;
  private int blocks;

  EvictedReader(LogReader local, BlockCache cache, String user, boolean searches) {
    this.cache = cache;
    this.user = user;
    this.searches = searches;
    this.log = local.with(this);
  }

  /** See {@link LogReader#read}. */
  List<StoredBatch> batches(long from, long end, int maxBytes) {
    List<StoredBatch> batches = log.read(from, end, maxBytes);
    reached(
        batches.isEmpty() ? Long.MAX_VALUE : BatchOffsets.next(batches.get(batches.size() - 1)));
    return batches;
  }

  @Override
  public List<StoredBatch> read(PartitionId partition, Segment segment, int index) {
    BlockCache.Block block = new BlockCache.Block(partition, segment, index);
    if (!block.key().equals(last)) {
      reached(Long.MAX_VALUE);
      last = block.key();
      blocks++;
    }
    try {
      List<StoredBatch> batches = cache.get(block, user);
      lastEnd = BatchOffsets.next(batches.get(batches.size() - 1));
      return batches;
    } finally {
      if ((!searches || blocks > SEARCH_BLOCKS) && cache.takeFirstUse(block.key())) {
        readAhead(block);
      }
    }
  }

  private void readAhead(BlockCache.Block after) {
    List<BlockCache.Block> next = new ArrayList<>();
    long first = after.segment().getFirstOffset();
    for (Segment one :
        log.segments().within(first, log.state().getLocalStartOffset(), AHEAD_BLOCKS)) {
      for (int i = one.getFirstOffset() == first ? after.index() + 1 : 0;
          i < one.getBlocksCount() && next.size() < AHEAD_BLOCKS;
          i++) {
        next.add(new BlockCache.Block(after.partition(), one, i));
      }
    }
    var unused = next.stream().allMatch(block -> cache.readAhead(block, user));
  }

  /** The caller has all that it needs below this offset. */
  void reached(long offset) {
    if (last != null && offset >= lastEnd) {
      cache.release(last);
    }
  }
}
