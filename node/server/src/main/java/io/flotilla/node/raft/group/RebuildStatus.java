package io.flotilla.node.raft.group;

/**
 * The state of a rebuild that runs, or waits to run.
 *
 * @param bytesLeft about the size of the events that are still to be copied; -1 = not known yet
 * @param obstacle why it cannot go on, and what to do; empty if it can
 */
public record RebuildStatus(long bytesLeft, String obstacle) {
  public static final RebuildStatus QUEUED = new RebuildStatus(-1, "");
}
