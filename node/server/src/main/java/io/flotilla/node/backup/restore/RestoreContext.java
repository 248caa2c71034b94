package io.flotilla.node.backup.restore;

import io.flotilla.node.backup.format.ManifestIndex;
import io.flotilla.node.model.Time;
import io.flotilla.proto.state.v1.StoredTopicSettings;
import java.util.concurrent.Executor;

/**
 * What the restores of a node share.
 *
 * @param readers reads manifests; has {@link ManifestIndex#AHEAD_MAX} threads
 * @param workers imports segments; has {@link #WORKERS} threads, each with one segment in memory
 * @param entryBytesMax the largest Raft entry
 * @param batchBytesMax the setting batch.max-bytes
 * @param defaults the values of settings that a topic does not set
 */
public record RestoreContext(
    Executor readers,
    Executor workers,
    int entryBytesMax,
    int batchBytesMax,
    StoredTopicSettings defaults,
    Time time) {

  /** This many partitions are imported side by side. Each takes up to 20 MiB of heap. */
  public static final int WORKERS =
      (int) Math.max(1, Math.min(4, Runtime.getRuntime().maxMemory() / (120 << 20)));

  /** The size at which an import ends, unless it has only one batch. */
  int commandBytes() {
    return Math.min(512 << 10, entryBytesMax / 2);
  }
}
