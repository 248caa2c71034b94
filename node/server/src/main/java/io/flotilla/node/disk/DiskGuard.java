package io.flotilla.node.disk;

import io.flotilla.node.config.DiskConfig;
import io.flotilla.task.TaskThread;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors the free space of the data folder, and logs each change of its state. Maintains the
 * reserve file, and deletes it when the disk is nearly full. One thread polls the file system four
 * times a second. Any thread may read the status.
 */
public final class DiskGuard implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(DiskGuard.class);
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);
  private static final String RESERVE = "disk-reserve";

  /**
   * The budget leaves this much, or a quarter of the margin. That is half of the default reserve
   * file. So if another program fills the disk, followers still receive deletions.
   */
  private static final long LAST_BYTES_MAX = 32 << 20;

  private final DiskConfig config;
  private final List<Path> folders;
  private final Map<Path, FileStore> disks = new HashMap<>();
  private final ReserveFile reserve;
  private final DiskBudget budget = new DiskBudget();
  private final TaskThread thread =
      new TaskThread("flotilla-disk", "could not check disk space; keeping the last state");
  private volatile DiskStatus status;
  private LongSupplier keptLogBytes = () -> 0;
  private LongSupplier unflushedBytes = () -> 0;

  /**
   * Checks the disk once before it returns, and deletes the reserve file if startup needs the
   * space.
   *
   * @param dir the data folder, created if it is missing; its subfolders may be on other disks
   */
  public DiskGuard(DiskConfig config, Path dir, List<String> parts) {
    this.config = config;
    try {
      Files.createDirectories(dir);
      this.folders = Stream.concat(Stream.of(dir), parts.stream().map(dir::resolve)).toList();
      this.reserve = new ReserveFile(dir.resolve(RESERVE));
      this.status = measure(DiskLevel.NORMAL);
      logLevelChange(DiskLevel.NORMAL);
      releaseIfNeeded();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the free disk space of " + dir, e);
    }
  }

  /**
   * Starts polling.
   *
   * @param keptLog gives {@link DiskStatus#keptLogBytes}
   * @param unflushed gives the bytes that the store has yet to write to the disk
   */
  public void start(LongSupplier keptLog, LongSupplier unflushed) {
    keptLogBytes = keptLog;
    unflushedBytes = unflushed;
    thread.repeat(Duration.ZERO, CHECK_INTERVAL, this::check);
  }

  /** The data folder, and its parts that may be on other disks. */
  public List<Path> folders() {
    return folders;
  }

  public DiskStatus status() {
    return status;
  }

  public DiskBudget budget() {
    return budget;
  }

  private void check() {
    try {
      DiskLevel before = status.state();
      status = measure(before);
      logLevelChange(before);
      releaseIfNeeded();
      if (status.state() == DiskLevel.NORMAL) {
        reserve.grow(config.reserve(status.totalBytes()));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the status of the folder with the least headroom, and renews the budget from it. */
  private DiskStatus measure(DiskLevel before) throws IOException {
    DiskStatus worst = null;
    // Read in the order in which bytes move, so that none is missed.
    long finished = budget.finished();
    long unflushed = unflushedBytes.getAsLong();
    for (Path folder : folders) {
      if (Files.exists(folder)) {
        FileStore disk = disks.get(folder);
        if (disk == null) {
          disk = Files.getFileStore(folder); // Reads the mount table.
          disks.put(folder, disk);
        }
        DiskStatus one =
            DiskStatus.of(config, before, disk.getUsableSpace(), disk.getTotalSpace(), unflushed);
        if (worst == null || spare(one) < spare(worst)) {
          worst = one;
        }
      }
    }
    if (worst == null) {
      throw new IOException("none of " + folders + " exists");
    }
    long margin = config.rejectBelow(worst.totalBytes());
    if (margin > 0) {
      budget.renew(finished, worst.freeBytes() - unflushed - Math.min(margin / 4, LAST_BYTES_MAX));
    }
    boolean oneDisk = disks.values().stream().distinct().count() == 1;
    return oneDisk ? worst.withKeptLog(keptLogBytes.getAsLong()) : worst;
  }

  private static long spare(DiskStatus disk) {
    return disk.freeBytes() - disk.rejectBelow();
  }

  private void logLevelChange(DiskLevel before) {
    if (status.state() == before) {
      return;
    }
    switch (status.state()) {
      case NORMAL -> LOG.info("disk usage is normal again: {}", status);
      case WARN -> LOG.warn("disk usage is high: {}", status);
      case FULL ->
          LOG.error(
              "disk is full: publishing is refused until space is freed: {} unflushedBytes={}",
              status,
              unflushedBytes.getAsLong());
    }
  }

  private void releaseIfNeeded() throws IOException {
    long afterFlush = status.freeBytes() - unflushedBytes.getAsLong();
    if (reserve.size() > 0 && afterFlush < config.reserve(status.totalBytes())) {
      long bytes = reserve.size();
      reserve.release();
      LOG.warn("disk reserve released bytes={}: {}", bytes, status);
    }
  }

  /** Stops polling, and waits for any write in flight. */
  @Override
  public void close() {
    thread.finish();
  }
}
