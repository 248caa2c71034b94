package io.flotilla.cluster.harness;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/**
 * Delays each fsync and fdatasync of one node, with a preloaded library. Reads and buffered writes
 * stay fast; {@link LoopDisk#freeze} blocks the writes. Needs no root. The delay outlasts a
 * restart, and a node can be killed while it waits. Thread-safe.
 */
public final class SlowSyncs {
  private final Path control;

  SlowSyncs(Path folder) {
    this.control = folder.resolve("slow-sync");
  }

  /** Each sync takes this much longer, also one that is waiting already. */
  public void delayBy(Duration delay) {
    try (RandomAccessFile file = new RandomAccessFile(control.toFile(), "rw")) {
      file.setLength(delay.toMillis());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** No sync returns until {@link #heal}. */
  public void hang() {
    delayBy(Duration.ofHours(1));
  }

  public void heal() {
    delayBy(Duration.ZERO);
  }

  static Path library() {
    return Compiled.from("slow-sync.c", "-shared", "-fPIC");
  }

  /** The environment variables that the process needs. */
  Map<String, String> environment() {
    return Map.of("LD_PRELOAD", library().toString(), "SLOW_SYNC", control.toString());
  }
}
