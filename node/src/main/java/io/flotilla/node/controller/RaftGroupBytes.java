package io.flotilla.node.controller;

/**
 * What a replica of a Raft group has stored.
 *
 * @param stored bytes of the batches that it has
 * @param appended bytes of all batches that it ever had
 */
public record RaftGroupBytes(long stored, long appended) {

  /** Of the replica that has more. */
  public RaftGroupBytes larger(RaftGroupBytes other) {
    return new RaftGroupBytes(Math.max(stored, other.stored), Math.max(appended, other.appended));
  }
}
