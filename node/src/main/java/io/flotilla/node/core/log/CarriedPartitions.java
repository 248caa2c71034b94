package io.flotilla.node.core.log;

import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.View;
import io.flotilla.node.store.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The partitions of a Raft group according to its own log: a row for each that had a command since
 * it was last dropped. Unlike the metadata's list, which nodes hear of at different times, it is
 * the same on all replicas that applied as much. Stateless.
 */
public final class CarriedPartitions {

  private static final byte[] NOTHING = {};

  private CarriedPartitions() {}

  public static List<PartitionId> by(long group, View view) {
    return read(view, from(group), to(group)).getOrDefault(group, List.of());
  }

  /** Of all groups that carry any. */
  public static SortedMap<Long, List<PartitionId>> all(View view) {
    return read(view, Keys.FIRST, Keys.last());
  }

  private static SortedMap<Long, List<PartitionId>> read(View view, byte[] from, byte[] to) {
    SortedMap<Long, List<PartitionId>> carried = new TreeMap<>();
    try (View.Cursor rows = view.scan(Table.CARRIED, from, to)) {
      while (rows.next()) {
        byte[] key = rows.key();
        carried
            .computeIfAbsent(Keys.number(key, 0), group -> new ArrayList<>())
            .add(PartitionId.of(Keys.number(key, 1)));
      }
    }
    return carried;
  }

  /** Below the rows of a group. */
  public static byte[] from(long group) {
    return Keys.of(group);
  }

  /** Above the rows of a group. */
  public static byte[] to(long group) {
    return Keys.of(group + 1);
  }

  static void add(long group, PartitionId partition, WriteBatch batch) {
    batch.put(Table.CARRIED, Keys.of(group, partition.toLong()), NOTHING);
  }

  /** Deletes a partition that its group's log drops; a copy of it that is staged stays. */
  static void drop(long group, PartitionId partition, WriteBatch batch) {
    LogPlace.of(batch, partition).clear(batch);
    batch.delete(Table.PLACES, Keys.of(partition.toLong()));
    batch.delete(Table.CARRIED, Keys.of(group, partition.toLong()));
  }

  /** Deletes all partitions of a group. Nobody may be applying to it any more. */
  public static void dropAll(long group, WriteBatch batch) {
    by(group, batch).forEach(partition -> LogReader.dropPartition(partition, batch));
    batch.deleteRange(Table.CARRIED, from(group), to(group));
  }
}
