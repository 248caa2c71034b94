package org.apache.ratis.server.raftlog.segmented;

import io.flotilla.fsync.DurableFiles;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import org.apache.ratis.util.function.CheckedBiFunction;
import org.apache.ratis.util.function.CheckedConsumer;

/**
 * Replaces the Ratis 3.3 class of this name, which never syncs the folder after it creates a log
 * file. After a power cut, a file with acknowledged entries could then be missing. This class syncs
 * the folder when the file is created, before an entry is written. That also covers the rename of
 * the previous file, which happens earlier in the same folder. Until the sync, the previous file
 * has its old name and all its entries.
 *
 * <p>Used by the log's single writer thread. After a failed write or sync, all later ones fail. The
 * kernel has discarded the data that it could not write, so a retry would succeed without that
 * data.
 */
final class BufferedWriteChannel implements Closeable {

  /** The marker that PatchedClasses looks for. */
  public static final boolean PATCHED_BY_FLOTILLA = true;

  private static final int LARGE_BYTES = 64 << 10;
  static final int SMALL_WRITES_MIN = 16;

  /**
   * Ratis preallocates with one write of 1 MiB. Linux then caches the file in pieces (folios) of
   * that size. For each small append, it counts a whole piece as written by this process.
   */
  static final int ZEROS_BYTES = 16 << 10;

  static {
    SegmentedRaftLogOutputStream.FILL = ByteBuffer.allocateDirect(ZEROS_BYTES).asReadOnlyBuffer();
  }

  private final String name;
  private final FileChannel channel;
  private final ByteBuffer buffer;
  private boolean synced = true;
  private long smallWrites; // consecutive
  private boolean broken;

  private BufferedWriteChannel(String name, FileChannel channel, ByteBuffer buffer) {
    this.name = name;
    this.channel = channel;
    this.buffer = buffer;
  }

  /** Opens the file for appending, or creates it empty and syncs its folder. */
  static BufferedWriteChannel open(File file, boolean append, ByteBuffer buffer)
      throws IOException {
    FileChannel channel =
        FileChannel.open(
            file.toPath(),
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE);
    try {
      if (append) {
        channel.position(channel.size());
      } else {
        channel.truncate(0);
        DurableFiles.syncFolder(file.toPath().toAbsolutePath().getParent());
      }
    } catch (IOException e) {
      channel.close();
      throw e;
    }
    return new BufferedWriteChannel(file.getName(), channel, buffer);
  }

  int writeBufferPosition() {
    return buffer.position();
  }

  /**
   * Lets {@code put} write {@code size} bytes to the buffer. Drains it first if they do not fit.
   */
  void writeToBuffer(int size, CheckedConsumer<ByteBuffer, IOException> put) throws IOException {
    if (size > buffer.capacity()) {
      throw new IOException(name + ": " + size + " bytes exceed the buffer's " + buffer.capacity());
    }
    if (size > buffer.remaining()) {
      writeBuffer();
    }
    int end = buffer.position() + size;
    put.accept(buffer);
    if (buffer.position() != end) {
      throw new IllegalStateException(name + ": ends at " + buffer.position() + " not " + end);
    }
  }

  /**
   * Writes the header of a new file. It is synced together with the first entry. Until then a crash
   * may lose it, which is harmless: the file has no acknowledged entry.
   */
  void writeToChannel(ByteBuffer bytes) throws IOException {
    if (buffer.position() != 0 || channel.position() != 0) {
      throw new IllegalStateException(name + ": the header must be written first");
    }
    write(bytes);
    synced = true;
  }

  private void writeBuffer() throws IOException {
    if (buffer.position() > 0) {
      buffer.flip();
      try {
        write(buffer);
      } finally {
        buffer.clear();
      }
    }
  }

  private void write(ByteBuffer bytes) throws IOException {
    synced = false;
    guarded(() -> {
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
    });
  }

  /**
   * Extends the file with zeros if the buffered bytes plus {@code size} would not fit. Most small
   * syncs then need not update the file's size. Large writes skip this, because zeros would be
   * nearly half of all bytes written. A series of small writes is required, since a few may fall
   * between large ones. Each term also starts a file, and publishers wait for its first entries.
   */
  void preallocateIfNecessary(
      long size, CheckedBiFunction<FileChannel, Long, Long, IOException> grow) throws IOException {
    long outstanding = buffer.position() + size;
    smallWrites = outstanding < LARGE_BYTES ? smallWrites + 1 : 0;
    if (smallWrites >= SMALL_WRITES_MIN && channel.position() + outstanding > channel.size()) {
      guarded(() -> grow.apply(channel, outstanding));
    }
  }

  /** Writes the buffer and syncs the file. */
  void flush() throws IOException {
    writeBuffer();
    if (!synced) {
      guarded(() -> DurableFiles.sync(channel, false, name));
      synced = true;
    }
  }

  private void guarded(Step step) throws IOException {
    if (broken) {
      throw new IOException(name + ": an earlier write or sync failed");
    }
    broken = true;
    step.run();
    broken = false;
  }

  /** Unsupported: acknowledged entries must be synced, so the settings that call this are off. */
  @SuppressWarnings("DoNotCallSuggester") // Ratis calls it if so configured.
  CompletableFuture<Void> asyncFlush(ExecutorService executor) {
    throw new UnsupportedOperationException(name + ": asynchronous flush is not supported");
  }

  boolean isOpen() {
    return channel.isOpen();
  }

  /** Truncates the preallocated space after the last entry, and closes the file. */
  @Override
  public void close() throws IOException {
    if (channel.isOpen()) {
      try (channel) {
        channel.truncate(channel.position());
      }
    }
  }

  @Override
  public String toString() {
    return name;
  }

  private interface Step {
    void run() throws IOException;
  }
}
