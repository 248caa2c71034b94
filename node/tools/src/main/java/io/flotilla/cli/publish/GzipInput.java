package io.flotilla.cli.publish;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/**
 * Reads all members of a gzip file, and fails if anything but zeros follows them. Its superclass
 * takes such data for the end of the file. Not thread-safe.
 */
final class GzipInput extends GZIPInputStream {

  private static final int TRAILER_BYTES = 8;

  private final Source source;

  /** The position in the source up to which the inflater has been given bytes. */
  private long filled;

  GzipInput(InputStream raw) throws IOException {
    super(new Source(raw), 64 << 10);
    this.source = (Source) in;
  }

  @Override
  protected void fill() throws IOException {
    super.fill();
    filled = source.position;
  }

  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    int read = super.read(into, offset, length);
    if (read < 0) {
      long end = filled - inf.getRemaining() + TRAILER_BYTES;
      do {
        if (source.nonZeroEnd > end) {
          throw new ZipException("the data after byte " + end + " is damaged, or is not gzip");
        }
      } while (source.read(buf) >= 0);
    }
    return read;
  }

  /** Counts the bytes that are read. */
  private static final class Source extends FilterInputStream {
    private long position;

    /** The position after the last byte that was not zero. */
    private long nonZeroEnd;

    Source(InputStream raw) {
      super(raw);
    }

    /** Some updates of Java stop after a member if a pipe is empty (JDK-8381670). */
    @Override
    public int available() {
      return 1;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      int read = super.read(into, offset, length);
      for (int i = 0; i < read; i++) {
        position++;
        nonZeroEnd = into[offset + i] == 0 ? nonZeroEnd : position;
      }
      return read;
    }
  }
}
