package io.flotilla.node.store.rocks;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * A RocksDB blob file, which holds values, with RocksDB's statistics for it. The Java API exposes
 * neither a file's garbage nor its contents. So the garbage is parsed from a text property, and the
 * contents are read from the file, whose format is fixed by its version. Immutable.
 *
 * @param bytes size of all values in the file, with their keys
 * @param garbage size of the values that no row refers to
 */
record BlobFile(long number, long bytes, long garbage) {

  static final String PROPERTY = "rocksdb.sstables";

  private static final Pattern LINE =
      Pattern.compile(
          "blob_file_number: (\\d+) .*total_blob_bytes: (\\d+) .*garbage_blob_bytes: (\\d+)");

  private static final int MAGIC = 2395959;
  private static final int VERSION = 1;
  private static final int HEADER_BYTES = 30;
  private static final int FOOTER_BYTES = 32;
  private static final int ROW_HEADER_BYTES = 32;
  private static final int ROW_CHECKSUM_AT = 24;

  /** RocksDB rotates a checksum and adds this, see its util/crc32c.h. */
  private static final int CHECKSUM_MASK = 0xa282ead8;

  /** A row as it was when the file was written. */
  static final class Row {
    final byte[] key;
    final byte[] value;

    private Row(int keyBytes, int valueBytes) {
      this.key = new byte[keyBytes];
      this.value = new byte[valueBytes];
    }
  }

  long live() {
    return bytes - garbage;
  }

  static List<BlobFile> parse(String property) {
    List<BlobFile> files = new ArrayList<>();
    Matcher line = LINE.matcher(property);
    while (line.find()) {
      files.add(
          new BlobFile(
              Long.parseLong(line.group(1)),
              Long.parseLong(line.group(2)),
              Long.parseLong(line.group(3))));
    }
    return files;
  }

  /** Opens a reader for the file's rows. The caller must close it. */
  Reader open(Path store) throws IOException {
    return new Reader(FileChannel.open(store.resolve(name())));
  }

  /** The file name, with ASCII digits regardless of the process's locale. */
  String name() {
    return String.format(Locale.ROOT, "%06d.blob", number);
  }

  /** Confined to one thread. */
  static final class Reader implements AutoCloseable {

    private final FileChannel file;
    private final long end;
    private long position = HEADER_BYTES;

    private Reader(FileChannel file) throws IOException {
      this.file = file;
      this.end = file.size() - FOOTER_BYTES;
      ByteBuffer header = read(0, 8);
      if (header.getInt() != MAGIC || header.getInt() != VERSION) {
        file.close();
        throw new IOException("not a blob file of a known version");
      }
    }

    boolean hasNext() {
      return position < end;
    }

    Row next() throws IOException {
      ByteBuffer header = read(position, ROW_HEADER_BYTES);
      CRC32C crc = new CRC32C();
      crc.update(header.slice(0, ROW_CHECKSUM_AT));
      if (header.getInt(ROW_CHECKSUM_AT)
          != Integer.rotateRight((int) crc.getValue(), 15) + CHECKSUM_MASK) {
        throw new IOException("the row at byte " + position + " fails its checksum");
      }
      int key = Math.toIntExact(header.getLong());
      int value = Math.toIntExact(header.getLong());
      ByteBuffer row = read(position + ROW_HEADER_BYTES, Math.addExact(key, value));
      position += ROW_HEADER_BYTES + row.capacity();
      Row next = new Row(key, value);
      row.get(next.key).get(next.value);
      return next;
    }

    private ByteBuffer read(long from, int bytes) throws IOException {
      if (from + bytes > file.size()) {
        throw new IOException("a blob file ends within a row");
      }
      ByteBuffer buffer = ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
      while (buffer.hasRemaining()) {
        if (file.read(buffer, from + buffer.position()) < 0) {
          throw new IOException("a blob file ends within a row");
        }
      }
      return buffer.flip();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
