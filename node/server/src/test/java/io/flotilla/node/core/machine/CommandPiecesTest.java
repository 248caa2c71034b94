package io.flotilla.node.core.machine;

import static io.flotilla.node.core.log.Machine.P0;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.core.StoreRows;
import io.flotilla.node.core.log.Machine;
import io.flotilla.node.core.log.RowKind;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A command in pieces is applied whole, or not at all. */
class CommandPiecesTest {
  private final Machine machine = new Machine();

  private static List<PartitionCommand> pieces(long id) {
    return CommandPieces.split(Machine.of(P0, Machine.sent(1, 0, 0, 50)), 40, id);
  }

  private AppendOutcome apply(List<PartitionCommand> pieces) {
    machine.reopen();
    var entry = Machine.command(1, pieces.toArray(PartitionCommand[]::new));
    return machine.apply(entry).getOutcomes(pieces.size() - 1);
  }

  private void assertOnlyEvents(int count) {
    assertThat(machine.reader(P0).state().getNextOffset()).isEqualTo(count);
    assertThat(StoreRows.of(machine.store, P0, RowKind.COMMAND_PIECES)).isEmpty();
  }

  @Test
  void aRetryReplacesWhatAFormerLeaderLeftAndIsStoredOnce() {
    apply(pieces(1).subList(0, 3));
    pieces(2).forEach(piece -> apply(List.of(piece)));
    assertThat(apply(pieces(3)).getDuplicate()).isTrue();
    assertOnlyEvents(50);
  }

  @Test
  void aMissingOrForeignPieceRejectsTheCommand() {
    for (int i = 0; i < pieces(1).size() - 1; i++) {
      List<PartitionCommand> pieces = pieces(1);
      pieces.set(i, pieces(2).get(i));
      assertThat(apply(pieces).getError()).isEqualTo(CommandPieces.INCOMPLETE);
      pieces.remove(i);
      assertThat(apply(pieces).getError()).isEqualTo(CommandPieces.INCOMPLETE);
      assertOnlyEvents(0);
    }
  }

  @Test
  void retentionDeletesAbandonedPieces() {
    apply(pieces(1).subList(0, 3));
    machine.trim(P0, 0);
    assertOnlyEvents(0);
  }

  @Test
  void anExportOfTheRaftLogJoinsThemWithThoseInTheStore() {
    apply(pieces(1).subList(0, 2));
    List<StoredBatch> found = new ArrayList<>();
    LogReplay replay = new LogReplay(machine.store, (partition, batch) -> found.add(batch));
    pieces(1).stream().skip(2).forEach(one -> replay.apply(Machine.command(1, one).toByteString()));
    assertThat(found).hasSize(1);
  }
}
