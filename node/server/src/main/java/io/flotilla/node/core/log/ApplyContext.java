package io.flotilla.node.core.log;

import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.types.v1.ErrorReason;

/**
 * What a command is applied to. It is the same on all replicas. Confined to the apply thread.
 *
 * @param batch takes the command's writes, and shows those of the commands before it
 * @param timeMs the leader's clock when it proposed the entry, in milliseconds since 1970
 * @param history the leader's history id; see {@link Histories}
 * @param version a number that is higher than that of all earlier commands of the Raft group
 */
public record ApplyContext(
    EventLog log, WriteBatch batch, long timeMs, long history, long version, EntryWork work) {

  /**
   * The work of an entry's commands so far. The leader cannot know what some commands will cost,
   * and the whole Raft group waits for them. So they stop at a limit, and are proposed again.
   */
  public static final class EntryWork {
    public long compactedBytes;
    public long publishedBytes;
  }

  /** The outcome of a command that has no result. UNSPECIFIED means success. */
  public static AppendOutcome outcome(ErrorReason error) {
    return AppendOutcome.newBuilder().setError(error).build();
  }
}
