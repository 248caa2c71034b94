package io.flotilla.node.raft;

import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.config.RaftConfig;
import io.flotilla.node.model.IdentityCheck;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.model.Time;
import io.flotilla.node.raft.group.AddressBook;
import io.flotilla.node.raft.group.RaftListener;
import java.time.Duration;
import java.util.List;

/** Raft configurations for tests: small entries and files, and checkpoints only on request. */
public final class RaftConfigs {

  /** Ignores all notifications. A fault fails the test. */
  public static final RaftListener QUIET = new Quiet();

  static class Quiet implements RaftListener {
    @Override
    public void leaderReady(long group, long term) {}

    @Override
    public void leaderChanged(long group) {}

    @Override
    public void fatal(String what, Throwable cause) {
      throw new AssertionError(what, cause);
    }
  }

  private RaftConfigs() {}

  /** The nodes under incarnation "aa". */
  public static AddressBook addresses(List<ClusterNode> nodes) {
    AddressBook book = new AddressBook(nodes);
    nodes.forEach(node -> book.put(node.id() + ".aa", node));
    return book;
  }

  /** With timeouts that are long enough for a busy machine. */
  public static RaftConfig small(long logKeepBytes) {
    return small(Duration.ofMillis(900), Duration.ofMillis(1600), logKeepBytes);
  }

  static RaftConfig small(Duration electionMin, Duration electionMax, long logKeepBytes) {
    return of(electionMin, electionMax, logKeepBytes, 64 << 10);
  }

  /** A file holds four of the largest entries. */
  static RaftConfig of(
      Duration electionMin, Duration electionMax, long logKeepBytes, int entryBytesMax) {
    return of(electionMin, electionMax, logKeepBytes, 0, entryBytesMax);
  }

  private static RaftConfig of(
      Duration electionMin,
      Duration electionMax,
      long logKeepBytes,
      long budget,
      int entryBytesMax) {
    return new RaftConfig(
        "127.0.0.1",
        1,
        electionMin,
        electionMax,
        entryBytesMax,
        4L * entryBytesMax,
        1L << 30,
        Duration.ofHours(1),
        Duration.ofSeconds(10),
        logKeepBytes,
        budget,
        2,
        0,
        Duration.ZERO,
        0,
        Long.MAX_VALUE);
  }

  /** Only the node's budget keeps entries for other replicas. */
  static RaftConfig withBudget(long bytes) {
    return of(Duration.ofMillis(900), Duration.ofMillis(1600), 0, bytes, 64 << 10);
  }

  /** A new process of a peer, in the cluster that all tests share. */
  public static IdentityCheck identity(String peerId) {
    String incarnation = peerId.substring(peerId.indexOf('.') + 1);
    return new IdentityCheck(
        new NodeIdentity(NodeIdentity.nodeIdOf(peerId), incarnation, "test", List.of()),
        "here:1",
        Time.SYSTEM);
  }
}
