package io.flotilla.node.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.store.Table;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Who adds a table must decide what a restore does about it. */
class SavedTablesTest {

  /** Segments, manifests or catalogs have their content. */
  private static final Set<Table> SAVED =
      EnumSet.of(
          Table.EVENTS,
          Table.HISTORIES,
          Table.COMMITTED_OFFSETS,
          Table.GROUPS,
          Table.QUEUES,
          Table.METADATA);

  /** An import writes them, or the next compaction. */
  private static final Set<Table> REBUILT =
      EnumSet.of(
          Table.CARRIED,
          Table.PARTITIONS,
          Table.TIMES,
          Table.MARKS,
          Table.KEYS,
          Table.SUPERSEDED,
          Table.TOMBSTONES);

  /** They belong to one replica, or to producer ids that only their own cluster accepts. */
  private static final Set<Table> DROPPED =
      EnumSet.of(Table.RAFT, Table.PLACES, Table.PRODUCERS, Table.PRODUCER_USERS);

  @Test
  void eachTableIsSavedRebuiltOrDropped() {
    assertThat(Stream.of(SAVED, REBUILT, DROPPED).flatMap(Set::stream))
        .containsExactlyInAnyOrder(Table.values());
  }
}
