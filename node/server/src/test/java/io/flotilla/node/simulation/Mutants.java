package io.flotilla.node.simulation;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.node.core.Applied;
import io.flotilla.node.core.StateMachine;
import io.flotilla.node.core.log.KeyPrefix;
import io.flotilla.node.core.log.LogReader;
import io.flotilla.node.core.offsets.OffsetRows;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.raft.RebuildSteps;
import io.flotilla.node.raft.disk.AppliedRow;
import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Store;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.View;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.AppendBatch;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.ProducerState;
import io.flotilla.proto.state.v1.RaftGroupCommand;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Builds of the product with one deliberate bug each. Confined to one thread. */
final class Mutants {

  private static final long FIRST_PARTITIONS = SimMember.COORDINATOR + 1;

  private Mutants() {}

  /** The mutants that have a saved schedule that detects them, by schedule name. */
  static SortedMap<String, Build.Maker> named() {
    SortedMap<String, Build.Maker> named = new TreeMap<>();
    named.put("stores-what-comes", Mutants::noDuplicateCheck);
    named.put("forgets-producers", Mutants::producersAreNotKept);
    named.put("accepts-an-old-epoch", Mutants::oldEpochAccepted);
    named.put("commits-with-an-old-generation", Mutants::noGenerationCheck);
    named.put("applies-otherwise", Mutants::appliesOtherwiseOnOneNode);
    named.put("answers-before-the-commit", Mutants::answersBeforeCommit);
    named.put("shows-what-is-not-committed", Mutants::showsUncommitted);
    named.put("writes-the-index-apart", Mutants::indexIsApartFromTheRows);
    named.put("trims-too-much", Mutants::trimsTooMuch);
    named.put("compacts-the-last-event", Mutants::compactionTakesTheLast);
    named.put("rebuilds-without-committed-offsets", () -> snapshotForgets(Table.COMMITTED_OFFSETS));
    named.put("rebuilds-without-superseded", () -> snapshotForgets(Table.SUPERSEDED));
    named.put("rebuilds-without-groups", () -> snapshotForgets(Table.GROUPS));
    return named;
  }

  /** Transforms a command before the real state machine gets it. */
  private interface Change {
    PartitionCommand of(PartitionCommand command, long nodeTimeMs, WriteBatch batch);
  }

  /** Changes every command of partitions on its way into the machine. */
  private record Changed(StateMachine real, Change change) implements StateMachine {
    @Override
    public ByteString apply(Applied at, ByteString command, WriteBatch batch) {
      try {
        RaftGroupCommand entry = RaftGroupCommand.parseFrom(command);
        RaftGroupCommand.Builder changed = entry.toBuilder().clearCommands();
        for (PartitionCommand one : entry.getCommandsList()) {
          changed.addCommands(change.of(one, entry.getTimeUnixMs(), batch));
        }
        return real.apply(at, changed.build().toByteString(), batch);
      } catch (InvalidProtocolBufferException e) {
        throw new IllegalStateException(e);
      }
    }

    @Override
    public void makeVisible() {
      real.makeVisible();
    }
  }

  private static Build changing(Change change) {
    return new Build() {
      @Override
      StateMachine machine(int node, long group, Store store, StateMachine real) {
        return group < FIRST_PARTITIONS ? real : new Changed(real, change);
      }
    };
  }

  private static AppendBatch nameless(AppendBatch append) {
    return append.toBuilder().setProducerId(0).setProducerEpoch(0).setFirstSequence(-1).build();
  }

  /** Stores every batch without checking its sequence. */
  static Build noDuplicateCheck() {
    return changing(
        (command, time, batch) ->
            command.hasAppend()
                ? command.toBuilder().setAppend(nameless(command.getAppend())).build()
                : command);
  }

  /** Stores batches from an old epoch of a producer. */
  static Build oldEpochAccepted() {
    return changing(
        (command, time, batch) ->
            command.hasAppend() && command.getAppend().getProducerEpoch() < epoch(command, batch)
                ? command.toBuilder().setAppend(nameless(command.getAppend())).build()
                : command);
  }

  private static int epoch(PartitionCommand command, View view) {
    KeyPrefix prefix = KeyPrefix.of(view, PartitionId.of(command.getPartitionId()));
    byte[] row =
        view.get(Table.PRODUCERS, Keys.of(prefix.number(), command.getAppend().getProducerId()));
    try {
      return row == null ? 0 : ProducerState.parseFrom(row).getEpoch();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Accepts an offset commit from any generation. */
  static Build noGenerationCheck() {
    return changing(
        (command, time, batch) -> {
          if (!command.hasCommittedOffset() || !command.getCommittedOffset().hasCommit()) {
            return command;
          }
          PartitionId id = PartitionId.of(command.getPartitionId());
          OffsetState now = OffsetRows.read(batch, id, command.getCommittedOffset().getGroup());
          long least = now == null ? 0 : now.getGeneration();
          return command.toBuilder()
              .setCommittedOffset(
                  command.getCommittedOffset().toBuilder()
                      .setGeneration(Math.max(least, command.getCommittedOffset().getGeneration())))
              .build();
        });
  }

  /** Trims one event more than it was told, when it can. */
  static Build trimsTooMuch() {
    return changing(
        (command, time, batch) -> {
          if (!command.hasTrim()) {
            return command;
          }
          PartitionId id = PartitionId.of(command.getPartitionId());
          PartitionState state = new LogReader(batch, id).state();
          long upTo = Math.min(state.getNextOffset(), command.getTrim().getUpToOffset() + 1);
          return command.toBuilder()
              .setTrim(command.getTrim().toBuilder().setUpToOffset(upTo))
              .build();
        });
  }

  /** One replica sees another time than the others. */
  static Build appliesOtherwiseOnOneNode() {
    return new Build() {
      @Override
      StateMachine machine(int node, long group, Store store, StateMachine real) {
        if (node != 2 || group < FIRST_PARTITIONS) {
          return real;
        }
        return new StateMachine() {
          @Override
          public ByteString apply(Applied at, ByteString command, WriteBatch batch) {
            try {
              RaftGroupCommand entry = RaftGroupCommand.parseFrom(command);
              long later = entry.getTimeUnixMs() + 1;
              ByteString changed = entry.toBuilder().setTimeUnixMs(later).build().toByteString();
              return real.apply(at, changed, batch);
            } catch (InvalidProtocolBufferException e) {
              throw new IllegalStateException(e);
            }
          }

          @Override
          public void makeVisible() {
            real.makeVisible();
          }
        };
      }
    };
  }

  /** Compaction takes the last batch, too. */
  static Build compactionTakesTheLast() {
    return new Build() {
      @Override
      StateMachine machine(int node, long group, Store store, StateMachine real) {
        return group < FIRST_PARTITIONS ? real : new TakesTheLast(real);
      }
    };
  }

  private record TakesTheLast(StateMachine real) implements StateMachine {
    @Override
    public ByteString apply(Applied at, ByteString command, WriteBatch batch) {
      final ByteString outcome = real.apply(at, command, batch);
      try {
        for (PartitionCommand one : RaftGroupCommand.parseFrom(command).getCommandsList()) {
          if (one.hasCompact()) {
            KeyPrefix prefix = KeyPrefix.of(batch, PartitionId.of(one.getPartitionId()));
            try (View.Cursor rows = batch.scanBackward(Table.EVENTS, prefix.from(), prefix.to())) {
              if (rows.next()) {
                batch.delete(Table.EVENTS, rows.key());
              }
            }
          }
        }
      } catch (InvalidProtocolBufferException e) {
        throw new IllegalStateException(e);
      }
      return outcome;
    }

    @Override
    public void makeVisible() {
      real.makeVisible();
    }
  }

  /** A leader acknowledges uncommitted entries. */
  static Build answersBeforeCommit() {
    return new Build() {
      @Override
      boolean answersEarly() {
        return true;
      }
    };
  }

  /** A leader applies uncommitted entries and shows them to readers. */
  static Build showsUncommitted() {
    return new Build() {
      @Override
      long deliverable(int node, IdealRaft raft) {
        boolean early = raft.leader() == node && raft.group() >= FIRST_PARTITIONS;
        return early ? raft.end() : raft.committed();
      }
    };
  }

  /** A rebuilt replica lacks a table. */
  static Build snapshotForgets(Table table) {
    return new Build() {
      @Override
      boolean exports(Table one) {
        return one != table;
      }
    };
  }

  /** A restart finds no producers. */
  static Build producersAreNotKept() {
    return new Build() {
      @Override
      void crashed(Store store) {
        try (WriteBatch batch = store.newBatch()) {
          batch.deleteRange(Table.PRODUCERS, Keys.FIRST, Keys.last());
          store.commit(batch);
        }
      }
    };
  }

  /** The applied index is written separately, and becomes durable before the rows. */
  static Build indexIsApartFromTheRows() {
    return new Build() {
      private final Map<Long, Applied> before = new TreeMap<>();

      @Override
      void crashing(Store store) {
        before.clear();
        try (View.Cursor rows = store.scan(Table.RAFT, Keys.FIRST, Keys.last())) {
          while (rows.next()) {
            long group = Keys.number(rows.key(), 0);
            before.put(group, AppliedRow.of(store, group));
          }
        }
      }

      @Override
      void crashed(Store store) {
        try (WriteBatch batch = store.newBatch()) {
          before.forEach((group, at) -> RebuildSteps.applied(batch, group, at));
          store.commit(batch);
        }
      }
    };
  }
}
