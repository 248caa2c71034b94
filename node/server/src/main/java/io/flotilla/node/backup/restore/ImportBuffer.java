package io.flotilla.node.backup.restore;

import com.google.common.collect.Iterables;
import io.flotilla.batch.BatchOffsets;
import io.flotilla.batch.StoredBatches;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.ImportBatches;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Collects batches into few large imports, and commits them. Confined to one thread. */
final class ImportBuffer {

  /** This many full commands are committed together. */
  private static final int COMMANDS_A_COMMIT = 8;

  /** Covers the fields of an import, and of the entry around it. */
  private static final int OVERHEAD_BYTES = 256;

  private static final class Open {
    final PartitionCopy copy;
    final ImportBatches.Builder command = ImportBatches.newBuilder();
    int bytes;

    Open(PartitionCopy copy) {
      this.copy = copy;
      command.setFromOffset(copy.next);
      command.getSourceBuilder().setLogStartOffset(copy.saved.log().getLogStartOffset());
    }
  }

  private final RestoreContext context;
  private final Commit commit;
  private final List<Open> commands = new ArrayList<>();
  private final Map<PartitionCopy, Open> last = new HashMap<>();
  private long bytes;

  /** Commits commands, and returns their outcomes. */
  interface Commit extends Function<List<PartitionCommand>, List<AppendOutcome>> {}

  ImportBuffer(RestoreContext context, Commit commit) {
    this.context = context;
    this.commit = commit;
  }

  /** Extends a partition to an offset, with those of the batches that it lacks. */
  void add(PartitionCopy copy, List<StoredBatch> batches, long end) {
    for (StoredBatch batch : Iterables.concat(Iterables.transform(batches, this::parts))) {
      if (BatchOffsets.next(batch) > copy.needed()) {
        int size = batch.getSerializedSize() + Long.BYTES;

        open(copy, size).command.addBatches(batch).setEndOffset(BatchOffsets.next(batch));
        copy.next = BatchOffsets.next(batch);
      }
    }
    if (end > copy.next) {
      open(copy, 0).command.setEndOffset(end);
      copy.next = end;
    }
  }

  /** Compaction can make a batch larger than any message between nodes. */
  private List<StoredBatch> parts(StoredBatch batch) {
    return batch.getOffsetDeltasCount() > 0
            && batch.getSerializedSize() + Long.BYTES + OVERHEAD_BYTES > context.entryBytesMax()
        ? StoredBatches.split(batch, context.commandBytes())
        : List.of(batch);
  }

  private Open open(PartitionCopy copy, int size) {
    if (bytes >= (long) COMMANDS_A_COMMIT * context.commandBytes()) {
      flush();
    }
    Open open = last.get(copy);
    if (open == null || open.bytes + size > context.commandBytes()) {
      open = new Open(copy);
      last.put(copy, open);
      commands.add(open);
    }
    open.bytes += size;
    bytes += size;
    return open;
  }

  /** Commits what was added. */
  void flush() {
    if (!commands.isEmpty()) {
      List<AppendOutcome> outcomes =
          commit.apply(
              commands.stream()
                  .map(one -> one.copy.command().setImportBatches(one.command).build())
                  .toList());
      for (int i = 0; i < commands.size(); i++) {
        requireAccepted(commands.get(i).copy, outcomes.get(i));
      }
    }
    commands.clear();
    last.clear();
    bytes = 0;
  }

  /** Throws unless a partition has accepted a command. */
  static void requireAccepted(PartitionCopy copy, AppendOutcome outcome) {
    ErrorReason error = outcome.getError();
    if (error != ErrorReason.ERROR_REASON_UNSPECIFIED) {
      throw new FlotillaException(
          error, "the copy of %s has rejected an import with %s".formatted(copy, error));
    }
  }
}
