package io.flotilla.node.core.log;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.View;
import io.flotilla.proto.state.v1.OffsetState;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Reads committed offsets of consumer groups from a store. Stateless; any thread. */
public final class OffsetRows {

  private OffsetRows() {}

  static byte[] key(KeyPrefix place, String group) {
    return place.key(group.getBytes(StandardCharsets.UTF_8));
  }

  private static String group(byte[] key) {
    return new String(key, Long.BYTES, key.length - Long.BYTES, StandardCharsets.UTF_8);
  }

  /** A consumer group's committed offset in a partition; null when it has none. */
  public static @Nullable OffsetState read(View view, PartitionId partition, String group) {
    return read(view, KeyPrefix.of(view, partition), group);
  }

  static @Nullable OffsetState read(View view, KeyPrefix place, String group) {
    byte[] row = view.get(Table.COMMITTED_OFFSETS, key(place, group));
    return row == null ? null : parse(place.partition(), row);
  }

  /** All rows of a partition, by consumer group. Without Kafka's metadata, which may be large. */
  public static Map<String, OffsetState> all(View view, PartitionId partition) {
    KeyPrefix place = KeyPrefix.of(view, partition);
    Map<String, OffsetState> all = new TreeMap<>();
    try (View.Cursor rows = view.scan(Table.COMMITTED_OFFSETS, place.from(), place.to())) {
      while (rows.next()) {
        OffsetState row = parse(partition, rows.value());
        all.put(group(rows.key()), row.hasKafka() ? row.toBuilder().clearKafka().build() : row);
      }
    }
    return all;
  }

  private static OffsetState parse(PartitionId partition, byte[] row) {
    try {
      return OffsetState.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a committed offset of " + partition + " cannot be read", e);
    }
  }
}
