package io.flotilla.node.core.log;

import java.util.Arrays;

/**
 * Where a scan of a table that serves as a queue begins. RocksDB steps over each deleted row until
 * it has compacted it away. So scans from the table's start would take quadratic time. This only
 * skips deleted rows, so replicas need not agree on it. Confined to the apply thread.
 */
final class ScanStart {
  private byte[] key;

  ScanStart(byte[] key) {
    this.key = key;
  }

  /** No row has a lower key. */
  byte[] key() {
    return key;
  }

  /** A row was written. */
  void added(byte[] row) {
    if (Arrays.compareUnsigned(row, key) < 0) {
      key = row;
    }
  }

  /** All rows below this key are deleted. */
  void skipTo(byte[] row) {
    if (Arrays.compareUnsigned(row, key) > 0) {
      key = row;
    }
  }
}
