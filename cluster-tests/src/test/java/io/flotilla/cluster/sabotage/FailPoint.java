package io.flotilla.cluster.sabotage;

/**
 * The points at which a test can crash a node: before and after each step that makes data durable,
 * and before and after the node reports that. Modelled on gofail's points in etcd
 * (tests/robustness/failpoint).
 */
public enum FailPoint {
  /** Entries are in the Raft log's file, and not yet synced. */
  BEFORE_LOG_SYNC(Names.LOG_CHANNEL, "flush", When.ENTER),
  /** They are synced, but not yet acknowledged. */
  AFTER_LOG_SYNC(Names.LOG_CHANNEL, "flush", When.EXIT),
  /** An entry is committed, and this replica has not begun to apply it. */
  BEFORE_APPLY("io.flotilla.node.raft.StateMachineAdapter", "apply", When.ENTER),
  /** Its rows are about to be written. */
  BEFORE_STORE_WRITE(Names.STORE, "commit", When.ENTER),
  /** They are written, and no reader has been told. */
  AFTER_STORE_WRITE(Names.STORE, "commit", When.EXIT),
  /** It is applied and shown to readers. */
  AFTER_APPLY("io.flotilla.node.raft.StateMachineAdapter", "apply", When.EXIT),
  /** The store is about to be flushed. */
  BEFORE_CHECKPOINT(Names.STORE, "flush", When.ENTER),
  /** It is flushed, and the Raft log not purged. */
  AFTER_CHECKPOINT(Names.STORE, "flush", When.EXIT),
  /** Files of the Raft log are about to be deleted. */
  BEFORE_PURGE(Names.PURGE, "execute", When.ENTER),
  /** They are gone. */
  AFTER_PURGE(Names.PURGE, "execute", When.EXIT),
  /** A replica was rebuilt beside the one in use, and is about to replace it. */
  BEFORE_SWITCH("io.flotilla.node.raft.RebuildSwitch", "switchTo", When.ENTER),
  /** The rebuilt replica has replaced the old one. */
  AFTER_SWITCH("io.flotilla.node.raft.RebuildSwitch", "switchTo", When.EXIT),
  /** The start of a log is about to move. */
  BEFORE_TRIM(Names.LOG, "trim", When.ENTER),
  /** It has moved in the store. */
  AFTER_TRIM(Names.LOG, "trim", When.NEXT_STORE_WRITE),
  /** A step of compaction is about to be made. */
  BEFORE_COMPACTION(Names.LOG, "compact", When.ENTER),
  /** It is in the store. */
  AFTER_COMPACTION(Names.LOG, "compact", When.NEXT_STORE_WRITE),
  /** A leader is about to answer an append. */
  BEFORE_ACK("io.flotilla.node.partition.Partition", "complete", When.ENTER),
  /** It has answered. */
  AFTER_ACK("io.flotilla.node.partition.Partition", "complete", When.EXIT),
  /** A follower is about to confirm entries to its leader. */
  BEFORE_CONFIRM(
      "io.flotilla.node.raft.interceptor.FlushedReplyInterceptor", "limitToFlushed", When.ENTER),
  /** It has checked its log and is about to send the confirmation. */
  AFTER_CONFIRM(
      "io.flotilla.node.raft.interceptor.FlushedReplyInterceptor", "limitToFlushed", When.EXIT),
  /** A node is about to open a replica that is to move to it. */
  BEFORE_OPENING(Names.HOSTED, "open", When.ENTER),
  /** It is open, without a vote. */
  AFTER_OPENING(Names.HOSTED, "open", When.EXIT),
  /** The group's leader is about to ask Raft for another member. */
  BEFORE_MEMBER(Names.MEMBERS, "change", When.ENTER),
  /** The members are changed, and the metadata has not been told. */
  BEFORE_REPORT(Names.MEMBERS, "report", When.ENTER),
  /** The move is over, and the old replica is about to be deleted. */
  BEFORE_LEAVING("io.flotilla.node.raft.ReplicaCopies", "leave", When.ENTER),
  /** It is gone. */
  AFTER_LEAVING("io.flotilla.node.raft.ReplicaCopies", "leave", When.EXIT);

  private final String type;
  private final String method;
  private final When when;

  /** When the point is reached, relative to its method. */
  enum When {
    ENTER,
    EXIT,
    /** After the method returns, and its thread has made the next write to the store. */
    NEXT_STORE_WRITE
  }

  FailPoint(String type, String method, When when) {
    this.type = type;
    this.method = method;
    this.when = when;
  }

  String type() {
    return type;
  }

  String method() {
    return method;
  }

  When when() {
    return when;
  }

  /** Reached when replicas move to other nodes. */
  public boolean ofMovesOnly() {
    return switch (this) {
      case BEFORE_OPENING,
          AFTER_OPENING,
          BEFORE_MEMBER,
          BEFORE_REPORT,
          BEFORE_LEAVING,
          AFTER_LEAVING ->
          true;
      default -> false;
    };
  }

  /** Only a leader reaches it. */
  public boolean ofLeadersOnly() {
    return this == BEFORE_ACK || this == AFTER_ACK;
  }

  /** Only a follower reaches it. */
  public boolean ofFollowersOnly() {
    return this == BEFORE_CONFIRM
        || this == AFTER_CONFIRM
        || this == BEFORE_SWITCH
        || this == AFTER_SWITCH;
  }

  /** Whether the point is rarely reached. Then the test waits for the first pass. */
  public boolean isRare() {
    return switch (this) {
      case BEFORE_CHECKPOINT,
          AFTER_CHECKPOINT,
          BEFORE_PURGE,
          AFTER_PURGE,
          BEFORE_SWITCH,
          AFTER_SWITCH ->
          true;
      default -> false;
    };
  }

  /** Classes with several points. */
  static final class Names {
    static final String LOG_CHANNEL =
        "org.apache.ratis.server.raftlog.segmented.BufferedWriteChannel";
    static final String PURGE =
        "org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogWorker$PurgeLog";
    static final String STORE = "io.flotilla.node.store.rocks.RocksStore";
    static final String LOG = "io.flotilla.node.core.log.EventLog";
    static final String HOSTED = "io.flotilla.node.partition.HostedRaftGroups";
    static final String MEMBERS = "io.flotilla.node.controller.MemberRepair";

    private Names() {}
  }
}
