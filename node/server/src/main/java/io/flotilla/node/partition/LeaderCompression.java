package io.flotilla.node.partition;

import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.KafkaBatch;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.EventBatch;

/**
 * Compresses the batches of one partition that arrive uncompressed, before they are replicated.
 * Backs off exponentially while they do not shrink, so encrypted or compressed values cost almost
 * no CPU time. Thread-safe.
 */
public final class LeaderCompression {
  /** Smaller batches cost more for each entry than for their bytes. */
  static final int BYTES_MIN = 1 << 10;

  static final int SKIPS_MAX = 64;

  /** A batch must shrink by one part in this many. Otherwise readers would decompress in vain. */
  private static final int GAIN_MIN = 8;

  private int backoff;
  private int skips;

  /** Returns the batch compressed, or unchanged if that is not worthwhile. */
  public EventBatch compress(EventBatch sent) {
    int bytes = sent.getPayload().size();
    if (sent.getCompression() != Compression.COMPRESSION_NONE
        || bytes < BYTES_MIN
        || (KafkaBatch.isIn(sent) && new KafkaBatch(sent.getPayload()).isCompressed())
        || skip()
        || !BatchCodec.hasZstd()) {
      return sent;
    }
    EventBatch compressed = BatchCodec.compressForStorage(sent);
    boolean shrank = compressed.getPayload().size() <= bytes - bytes / GAIN_MIN;
    record(shrank);
    return shrank ? compressed : sent;
  }

  private synchronized boolean skip() {
    boolean skip = skips > 0;
    skips = Math.max(0, skips - 1);
    return skip;
  }

  private synchronized void record(boolean shrank) {
    backoff = shrank ? 0 : Math.min(SKIPS_MAX, 2 * backoff + 1);
    skips = backoff;
  }
}
