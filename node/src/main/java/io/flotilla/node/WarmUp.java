package io.flotilla.node;

import io.flotilla.batch.BatchCodec;
import io.flotilla.proto.types.v1.Compression;
import java.io.IOException;
import java.io.Writer;
import java.util.Properties;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads slow libraries that a restarted node first needs when it becomes a leader. Publishers wait
 * at that moment, and on a busy machine the loading takes a third of a second. Stateless.
 */
final class WarmUp {

  private static final Logger LOG = LoggerFactory.getLogger(WarmUp.class);

  private WarmUp() {}

  /** Call it after the store is open, which chooses the folder for native code. */
  static void run() {
    try {
      // Ratis saves a vote this way. That writes the date, which loads the names of time zones.
      new Properties().store(Writer.nullWriter(), "");
      // A leader decompresses each published batch, to check it.
      BatchCodec.demand(Compression.COMPRESSION_ZSTD);
    } catch (IOException | RuntimeException e) {
      LOG.warn("could not load a library in advance; retrying when it is needed", e);
    }
  }
}
