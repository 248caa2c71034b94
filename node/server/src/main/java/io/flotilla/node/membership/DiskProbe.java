package io.flotilla.node.membership;

import com.google.common.collect.EvictingQueue;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.flotilla.task.TaskThread;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Times a small synced write on each file system of the data folder, four times a second, on its
 * own thread. Thread-safe; reading the results never waits for the disk.
 */
final class DiskProbe implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(DiskProbe.class);
  private static final Duration PAUSE = Duration.ofMillis(250);
  private static final int WRITES_KEPT = 3;

  private final List<Path> folders;
  private final TaskThread thread =
      new TaskThread("flotilla-disk-probe", "could not time the disk");

  // Confined to the thread.
  private final Map<FileStore, FileChannel> files = new HashMap<>();
  private final byte[] block = new byte[4 << 10];
  private boolean failed;

  @GuardedBy("this")
  private final Queue<Long> lastMs = EvictingQueue.create(WRITES_KEPT);

  /** When the running write began; null between writes. */
  private volatile @Nullable Long beganNanos;

  DiskProbe(List<Path> folders) {
    this.folders = folders;
  }

  void start(BooleanSupplier wanted) {
    thread.repeat(
        PAUSE,
        PAUSE,
        () -> {
          if (wanted.getAsBoolean()) {
            probe();
          }
        });
  }

  /** The age of the running write; 0 if there is none. */
  long waitMs() {
    Long began = beganNanos;
    return began == null ? 0 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
  }

  /** The median time of the last writes, or the age of the running one if that is more. */
  synchronized long writeMs() {
    return Math.max(
        waitMs(), lastMs.stream().sorted().skip(WRITES_KEPT / 2).findFirst().orElse(0L));
  }

  private void probe() {
    beganNanos = System.nanoTime();
    try {
      write();
      failed = false;
    } catch (IOException e) { // A full disk, for example. Real writes decide whether that is fatal.
      if (!failed) {
        LOG.info("could not time the disk; retrying: {}", e.toString());
      }
      failed = true;
      closeFiles();
    } finally {
      synchronized (this) {
        lastMs.add(waitMs());
      }
      beganNanos = null;
    }
  }

  private void write() throws IOException {
    for (Path folder : files.isEmpty() ? folders : List.<Path>of()) {
      FileStore disk = Files.getFileStore(folder);
      if (!files.containsKey(disk)) {
        files.put(
            disk,
            FileChannel.open(
                folder.resolve("disk-probe"),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE));
      }
    }
    ThreadLocalRandom.current().nextBytes(block); // Some file systems skip unchanged blocks.
    for (FileChannel file : files.values()) {
      file.write(ByteBuffer.wrap(block), 0);
      file.force(false);
    }
  }

  private void closeFiles() {
    for (FileChannel file : files.values()) {
      try {
        file.close();
      } catch (IOException e) {
        LOG.debug("could not close the probe's file, which holds no data", e);
      }
    }
    files.clear();
  }

  @Override
  public void close() {
    thread.execute(this::closeFiles);
    thread.finish();
  }
}
