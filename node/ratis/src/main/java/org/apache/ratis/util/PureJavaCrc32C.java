package org.apache.ratis.util;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/**
 * Replaces the Ratis 3.3 class of this name, which computes the same checksum (RFC 3720, appendix
 * B.4) with lookup tables in Java. This class uses the JDK's version, which uses a CPU instruction
 * and is many times faster. Every byte of every entry is checksummed when it is written to the log
 * and when it is read back. Confined to one thread.
 */
public final class PureJavaCrc32C implements Checksum {

  /** The marker that PatchedClasses looks for. */
  public static final boolean PATCHED_BY_FLOTILLA = true;

  private final CRC32C checksum = new CRC32C();

  @Override
  public long getValue() {
    return checksum.getValue();
  }

  @Override
  public void reset() {
    checksum.reset();
  }

  @Override
  public void update(int b) {
    checksum.update(b);
  }

  @Override
  public void update(byte[] bytes, int offset, int length) {
    checksum.update(bytes, offset, length);
  }

  /** Leaves the buffer's position unchanged, as Ratis' own class does. */
  @Override
  public void update(ByteBuffer bytes) {
    checksum.update(bytes.duplicate());
  }
}
