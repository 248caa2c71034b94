package io.flotilla.node.core.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.Keys;
import io.flotilla.node.store.MemoryStore;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.WriteBatch;
import org.junit.jupiter.api.Test;

/** Tests where a partition's rows are stored, and that it can be rebuilt beside its old rows. */
class KeyPrefixTest {

  private static final PartitionId P = new PartitionId(7, 3);
  private static final PartitionId NEIGHBOUR = new PartitionId(7, 4);

  @Test
  void prefixesOfDifferentPartitionsNeverOverlap() {
    KeyPrefix prefix = KeyPrefix.first(P);
    for (int i = 0; i < 5_000; i++) {
      assertThat(prefix.partition()).isEqualTo(P);
      assertThat(prefix.number())
          .isGreaterThanOrEqualTo(KeyPrefix.first(P).number())
          .isLessThan(KeyPrefix.first(NEIGHBOUR).number());
      assertThat(prefix.next()).isNotEqualTo(prefix);
      prefix = prefix.next();
    }
  }

  @Test
  void aMovedPartitionIsReadWhereItIs() {
    MemoryStore store = new MemoryStore();
    assertThat(KeyPrefix.of(store, P)).isEqualTo(KeyPrefix.first(P));
    KeyPrefix next = KeyPrefix.first(P).next();
    try (WriteBatch batch = store.newBatch()) {
      next.move(batch);
      store.commit(batch);
    }
    assertThat(KeyPrefix.of(store, P)).isEqualTo(next);
    assertThat(KeyPrefix.of(store, NEIGHBOUR)).isEqualTo(KeyPrefix.first(NEIGHBOUR));
  }

  @Test
  void droppingAPartitionLeavesNoRowUnderAnyPrefixAndSparesItsNeighbours() {
    MemoryStore store = new MemoryStore();
    KeyPrefix moved = KeyPrefix.first(P).next().next();
    try (WriteBatch batch = store.newBatch()) {
      for (KeyPrefix prefix :
          new KeyPrefix[] {KeyPrefix.first(P), moved, KeyPrefix.first(NEIGHBOUR)}) {
        batch.put(Table.EVENTS, Keys.of(prefix.number(), 0), new byte[] {1});
      }
      moved.move(batch);
      store.commit(batch);
    }
    try (WriteBatch batch = store.newBatch()) {
      LogReader.dropPartition(P, batch);
      store.commit(batch);
    }
    assertThat(KeyPrefix.of(store, P)).isEqualTo(KeyPrefix.first(P));
    assertThat(store.get(Table.EVENTS, Keys.of(KeyPrefix.first(P).number(), 0))).isNull();
    assertThat(store.get(Table.EVENTS, Keys.of(moved.number(), 0))).isNull();
    assertThat(store.get(Table.EVENTS, Keys.of(KeyPrefix.first(NEIGHBOUR).number(), 0)))
        .isNotNull();
  }
}
