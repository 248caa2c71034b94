package io.flotilla.node.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.core.log.RowDigester;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.MemoryStore;
import org.junit.jupiter.api.Test;

/** Snapshots keep the store from freeing space, so none stays open for long. */
class RowSnapshotsTest {
  private static final PartitionId P = new PartitionId(7, 0);

  private long nanos;
  private final RowSnapshots snapshots = new RowSnapshots(new MemoryStore(), () -> nanos);

  @Test
  void aSnapshotServesOnePage() {
    snapshots.take(P, 1);

    snapshots.digest(P, 1, RowDigester.START, 1);

    assertThat(snapshots.has(P, 1)).isFalse();
  }

  @Test
  void aReplayKeepsOnlyTheNewestSnapshotsAndTheyExpire() {
    for (int id = 0; id <= RowSnapshots.OPEN_MAX; id++) {
      snapshots.take(P, id);
    }
    assertThat(snapshots.has(P, 0)).isFalse();
    assertThat(snapshots.has(P, 1)).isTrue();

    nanos += RowSnapshots.AGE_MAX.toNanos() + 1;
    snapshots.releaseOld();

    assertThat(snapshots.has(P, RowSnapshots.OPEN_MAX)).isFalse();
  }
}
