package io.flotilla.node.controller;

import io.flotilla.node.raft.group.RebuildStatus;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The size of a replica of a Raft group.
 *
 * @param stored the bytes of the batches that are currently stored
 * @param appended the bytes of all batches that were ever appended
 * @param replicas the progress of each replica that has answered, by node id
 */
public record RaftGroupBytes(long stored, long appended, Map<Integer, Progress> replicas) {
  /**
   * How far one replica is.
   *
   * @param appended the bytes of all batches that the replica has ever appended
   * @param rebuild null unless it is being rebuilt
   */
  public record Progress(long appended, @Nullable RebuildStatus rebuild) {}

  /** Combines two replicas' sizes by taking the larger values. */
  public RaftGroupBytes larger(RaftGroupBytes other) {
    Map<Integer, Progress> both = new HashMap<>(replicas);
    both.putAll(other.replicas);
    return new RaftGroupBytes(
        Math.max(stored, other.stored), Math.max(appended, other.appended), both);
  }
}
