package io.flotilla.node.core.group;

import io.flotilla.node.core.MemoryStaging;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Table;

/** Buffers the coordinator rows that a rebuild copies from another replica. */
public final class GroupStaging extends MemoryStaging {

  /** The rebuild fails above this size. Groups within their limits are unlikely to reach it. */
  static final long BYTES_MAX = 256L << 20;

  private final long coordinator;

  public GroupStaging(long coordinator) {
    super(
        "consumer groups",
        Table.GROUPS,
        GroupKeys.from(coordinator),
        GroupKeys.to(coordinator),
        BYTES_MAX);
    this.coordinator = coordinator;
  }

  @Override
  protected void addRow(byte[] key, byte[] value) {
    if (key.length < 2 * Long.BYTES || Keys.number(key, 0) != coordinator) {
      throw FlotillaException.corrupt("a row that is not of coordinator " + coordinator);
    }
    super.addRow(key, value);
  }
}
