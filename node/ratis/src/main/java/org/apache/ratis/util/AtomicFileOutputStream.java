package org.apache.ratis.util;

import io.flotilla.fsync.DurableFiles;
import java.io.File;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Replaces the Ratis 3.3 class of this name, which saves a replica's term and vote by a rename that
 * it never syncs. After a power cut the previous vote could return, and the replica could vote
 * twice in one term. This class syncs the folder before {@link #close} returns, and so before the
 * vote is sent.
 *
 * <p>The file is created or replaced atomically when the stream is closed.
 */
public final class AtomicFileOutputStream extends FilterOutputStream {

  /** The marker that PatchedClasses looks for. */
  public static final boolean PATCHED_BY_FLOTILLA = true;

  public static final String TMP_EXTENSION = ".tmp";

  /**
   * Ratis saves this file from several threads at once, so each write has its own temporary file.
   */
  private static final String MEMBERS = "raft-meta.conf";

  private static final AtomicLong WRITES = new AtomicLong();

  private final File target;
  private final File temporary;
  private final FileChannel channel;
  private boolean closed;

  public AtomicFileOutputStream(File target) throws IOException {
    this(
        target,
        getTemporaryFile(
            target.getName().equals(MEMBERS)
                ? new File(target + "." + WRITES.incrementAndGet())
                : target));
  }

  public AtomicFileOutputStream(File target, File temporary) throws IOException {
    this(target, temporary, open(temporary));
  }

  private AtomicFileOutputStream(File target, File temporary, FileChannel channel) {
    super(Channels.newOutputStream(channel));
    this.target = target;
    this.temporary = temporary;
    this.channel = channel;
  }

  private static FileChannel open(File file) throws IOException {
    return FileChannel.open(
        file.toPath(),
        StandardOpenOption.CREATE,
        StandardOpenOption.TRUNCATE_EXISTING,
        StandardOpenOption.WRITE);
  }

  /** The temporary file that holds the content until it is complete. */
  public static File getTemporaryFile(File target) {
    return new File(target.getParentFile(), target.getName() + TMP_EXTENSION);
  }

  @Override
  public void write(int one) throws IOException {
    write(new byte[] {(byte) one});
  }

  /** A failure aborts the stream. Otherwise closing it would put a part in the target's place. */
  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    try {
      out.write(bytes, offset, length);
    } catch (IOException e) {
      abort();
      throw e;
    }
  }

  public boolean isClosed() {
    return closed;
  }

  /** Durably replaces the target file, or throws and leaves it unchanged. */
  @Override
  public void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    try (channel) {
      DurableFiles.sync(channel, true, temporary.toString());
    } catch (IOException e) {
      Files.deleteIfExists(temporary.toPath());
      throw e;
    }
    boolean created = !target.exists();
    DurableFiles.rename(temporary.toPath(), target.toPath());
    if (created) {
      syncNewGroup();
    }
  }

  /** Syncs the parents of {@code UUID/current}. Both folders are new with a group's first file. */
  private void syncNewGroup() throws IOException {
    Path folder = target.toPath().toAbsolutePath().getParent();
    for (int level = 0; level < 2 && folder.getParent() != null; level++) {
      folder = folder.getParent();
      DurableFiles.syncFolder(folder);
    }
  }

  /** Discards the content. The target file is unchanged. */
  public void abort() throws IOException {
    if (!closed) {
      closed = true;
      channel.close();
      Files.deleteIfExists(temporary.toPath());
    }
  }
}
