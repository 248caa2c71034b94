package io.flotilla.node.core.log;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.Segment;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.List;

/** Gives a reader the batches that are only in the bucket. Thread-safe. */
@FunctionalInterface
public interface EvictedBlocks {
  /** For a reader without a bucket. It fails at an evicted event, and never skips it. */
  EvictedBlocks NONE =
      (partition, segment, block) -> {
        throw new FlotillaException(
            ErrorReason.ERROR_REASON_BUCKET_UNAVAILABLE,
            "the events of "
                + partition
                + " below offset "
                + segment.getEndOffset()
                + " are only in the bucket");
      };

  /** The batches in a block of a segment. Throws if it does not have them. */
  List<StoredBatch> read(PartitionId partition, Segment segment, int block);
}
