package io.flotilla.node.core.metadata;

import io.flotilla.node.core.MemoryStaging;
import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Table;

/** Buffers the metadata rows that a rebuild copies from another replica. */
public final class MetadataStaging extends MemoryStaging {

  /** The rebuild fails above this size, which is far more than the metadata limits allow. */
  static final long BYTES_MAX = 64L << 20;

  public MetadataStaging() {
    super("metadata", Table.METADATA, Keys.FIRST, Keys.last(), BYTES_MAX);
  }
}
