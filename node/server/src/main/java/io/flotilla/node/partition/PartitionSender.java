package io.flotilla.node.partition;

import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.PartitionCommand;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Commits commands in any partitions, on whichever nodes lead them. It stores nothing: a caller
 * that must not lose a command keeps it in its own rows, and sends it again after a restart.
 * Thread-safe; non-blocking.
 */
public interface PartitionSender {
  /**
   * Sends commands of the kinds that are {@code sendable}, and repeats each until it has an outcome
   * or a permanent error. Those of one partition take effect in their order.
   *
   * @return a future for each command. After the timeout it fails with the last error; the command
   *     may still be applied. Cancelling it ends the retries
   */
  List<CompletableFuture<AppendOutcome>> send(List<PartitionCommand> commands, Duration timeout);
}
