package io.flotilla.node.core.machine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.flotilla.node.core.Applied;
import io.flotilla.node.core.ShardMachine;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.store.MemoryStore;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.RaftGroupCommand;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class ShardMachinesTest {

  private record KeepingShard(List<PartitionCommand> kept) implements ShardMachine {
    @Override
    public List<AppendOutcome> apply(
        Applied at, List<PartitionCommand> commands, WriteBatch batch) {
      kept.addAll(commands);
      return List.of(AppendOutcome.getDefaultInstance());
    }

    @Override
    public void makeVisible() {}
  }

  @Test
  void whatAShardKeepsSharesNoMemoryWithTheEntry() {
    var shard = new KeepingShard(new ArrayList<>());
    var kind =
        new ShardMachine.Kind<>(
            PartitionCommand.CommandCase.APPEND,
            (view, prefix) -> false,
            (prefix, rows, listener, meter) -> shard);
    MemoryStore store = new MemoryStore();
    var machine =
        new PartitionRaftGroupMachine(
            1000,
            store,
            (partition, bounds) -> {},
            List.of(new ShardMachines(kind, prefix -> shard)));
    var command = PartitionCommand.newBuilder().setPartitionId(new PartitionId(7, 0).toLong());
    command.getAppendBuilder().getBatchBuilder().setPayload(ByteString.copyFromUtf8("small"));
    byte[] entry = RaftGroupCommand.newBuilder().addCommands(command).build().toByteArray();

    try (WriteBatch batch = store.newBatch()) {
      var unused = machine.apply(new Applied(1, 1), UnsafeByteOperations.unsafeWrap(entry), batch);
    }
    Arrays.fill(entry, (byte) 0);

    assertThat(shard.kept()).containsExactly(command.build());
  }
}
