package io.flotilla.node.core;

import com.google.protobuf.ByteString;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.store.RowBlock;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Stages one key range of one table in memory. This suits rows that are small and have no spare key
 * prefix on disk. Confined to the rebuild thread.
 */
public abstract class MemoryStaging implements Staging {

  private final String what;
  private final Table table;
  private final byte[] from;
  private final byte[] to;
  private final long bytesMax;
  private final List<Map.Entry<byte[], byte[]>> rows = new ArrayList<>();
  private long bytes;

  /**
   * @param what names the rows in error messages
   * @param bytesMax the rebuild fails above this size
   */
  protected MemoryStaging(String what, Table table, byte[] from, byte[] to, long bytesMax) {
    this.what = what;
    this.table = table;
    this.from = from;
    this.to = to;
    this.bytesMax = bytesMax;
  }

  @Override
  public void clear() {
    rows.clear();
    bytes = 0;
  }

  @Override
  public void add(Table sent, long partition, ByteString block) {
    bytes += block.size();
    if (sent != table || partition != 0 || bytes > bytesMax) {
      throw FlotillaException.corrupt(
          "more than " + bytesMax + " bytes of " + what + ", or unexpected rows of table " + sent);
    }
    try {
      RowBlock.read(block.asReadOnlyByteBuffer(), this::addRow);
    } catch (IllegalArgumentException e) {
      throw FlotillaException.corrupt(String.valueOf(e.getMessage()));
    }
  }

  /** Stages one row. A subclass may check it first. */
  protected void addRow(byte[] key, byte[] value) {
    rows.add(Map.entry(key, value));
  }

  @Override
  public void moveIn(WriteBatch batch) {
    batch.deleteRange(table, from, to);
    rows.forEach(row -> batch.put(table, row.getKey(), row.getValue()));
  }
}
