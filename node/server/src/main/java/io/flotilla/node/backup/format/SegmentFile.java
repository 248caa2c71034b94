package io.flotilla.node.backup.format;

import com.google.protobuf.ByteString;
import io.flotilla.batch.BatchOffsets;
import io.flotilla.node.core.log.LogReader;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.SavedBatches;
import io.flotilla.proto.state.v1.Segment;
import io.flotilla.proto.state.v1.SegmentBlock;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.List;

/**
 * The content of a segment: consecutive batches of a partition, in blocks that can be read alone.
 * Confined to one thread.
 */
public final class SegmentFile {

  private final int blockBytes;
  private final Segment.Builder segment = Segment.newBuilder();
  private final SavedBatches.Builder block = SavedBatches.newBuilder();
  private ByteString content = ByteString.EMPTY;
  private int openBytes;

  /** An empty segment that begins at an offset, or with the batch that contains it. */
  public SegmentFile(long from, int blockBytes) {
    this.blockBytes = blockBytes;
    segment.setFirstOffset(from).setEndOffset(from);
  }

  /** Adds the batches of a log up to an offset, or until the segment has reached a size. */
  public void addFrom(LogReader log, long end, long bytesMax) {
    while (end() < end && bytes() < bytesMax) {
      List<StoredBatch> batches = log.read(end(), end, (int) Math.min(blockBytes, bytesMax));
      batches.forEach(this::add);
      if (batches.isEmpty()) {
        segment.setEndOffset(end); // Compaction has removed the rest.
      }
    }
  }

  /** Adds the next batch. */
  public void add(StoredBatch batch) {
    segment.setFirstOffset(Math.min(segment.getFirstOffset(), batch.getBaseOffset()));
    segment.setEndOffset(BatchOffsets.next(batch));
    block.addBatches(batch);
    openBytes += batch.getSerializedSize();
    if (openBytes >= blockBytes) {
      endBlock();
    }
  }

  /** Serialized lists that follow each other are one list. So a segment also parses as a whole. */
  private void endBlock() {
    if (block.getBatchesCount() > 0) {
      ByteString bytes = block.build().toByteString();
      segment
          .addBlocksBuilder()
          .setFirstOffset(block.getBatches(0).getBaseOffset())
          .setBytes(bytes.size())
          .setCrc32C(BackupFolder.crc(bytes));
      content = content.concat(bytes);
      block.clear();
      openBytes = 0;
    }
  }

  public long end() {
    return segment.getEndOffset();
  }

  public long bytes() {
    return (long) content.size() + openBytes;
  }

  public ByteString content() {
    endBlock();
    return content;
  }

  /** Its offsets, size and blocks. */
  public Segment.Builder describe() {
    endBlock();
    return segment.clone().setBytes(content.size());
  }

  /** Reads all batches of a segment. */
  public static List<StoredBatch> read(
      BackupFolder folder, long raftGroup, PartitionId partition, Segment segment) {
    String name = ObjectNames.segment(raftGroup, partition, segment);
    return folder.read(name, SavedBatches.parser()).getBatchesList();
  }

  /** Reads the batches of one block, with one request. */
  public static List<StoredBatch> block(
      BackupFolder folder, long raftGroup, PartitionId partition, Segment segment, int index) {
    long from =
        segment.getBlocksList().stream().limit(index).mapToLong(SegmentBlock::getBytes).sum();
    SegmentBlock block = segment.getBlocks(index);
    String name = ObjectNames.segment(raftGroup, partition, segment);
    return folder
        .read(name, from, block.getBytes(), block.getCrc32C(), SavedBatches.parser())
        .getBatchesList();
  }

  /** Reads a segment back. Throws unless a restore could read it, and a reader each block. */
  public static void verify(
      BackupFolder folder, long raftGroup, PartitionId partition, Segment segment) {
    String name = ObjectNames.segment(raftGroup, partition, segment);
    ByteString content = folder.message(name, segment.getBytes());
    boolean intact = content.size() == segment.getBytes();
    int from = 0;
    for (SegmentBlock block : segment.getBlocksList()) {
      int to = from + block.getBytes();
      intact = intact && BackupFolder.crc(content.substring(from, to)) == block.getCrc32C();
      from = to;
    }
    if (!intact) {
      throw folder.damaged(name, "is not what was uploaded");
    }
    folder.requireMounted();
  }

  /** A copy of a segment's batches, without those that end at or before an offset. */
  public static SegmentFile rest(
      Segment segment, List<StoredBatch> batches, long from, int blockBytes) {
    SegmentFile file = new SegmentFile(from, blockBytes);
    batches.stream().filter(batch -> BatchOffsets.next(batch) > from).forEach(file::add);
    file.segment.setEndOffset(segment.getEndOffset()).setEvictedBytes(segment.getEvictedBytes());
    return file;
  }

  /** A range of offsets in words. The end is exclusive. */
  public static String offsets(long from, long end) {
    return end - from == 1 ? "offset " + from : "offsets " + from + " to " + (end - 1);
  }
}
