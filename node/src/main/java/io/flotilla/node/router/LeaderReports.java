package io.flotilla.node.router;

import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.raft.Replica;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.raft.group.RaftGroupStatus;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.RaftGroupLeader;
import io.flotilla.proto.state.v1.ReportLeaders;
import io.flotilla.work.TaskThread;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports to the metadata which Raft groups this node leads, so that all nodes and watching clients
 * can route requests. All changes are sent in one command. The reported leader is only a hint,
 * never relied on for safety: Raft decides who leads. Uses one thread.
 */
public final class LeaderReports implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderReports.class);
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(2);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final Router router;
  private final RaftHost raft;
  private final AtomicBoolean underWay = new AtomicBoolean();
  private final TaskThread thread =
      new TaskThread("flotilla-report", "reporting leaders failed; retrying");

  public LeaderReports(Router router, RaftHost raft) {
    this.router = router;
    this.raft = raft;
  }

  public void start() {
    thread.repeat(Duration.ZERO, REPORT_INTERVAL, this::report);
  }

  /** Schedules a report after a Raft role has changed. Does not block. */
  public void rolesChanged() {
    thread.execute(this::report);
  }

  private void report() {
    if (underWay.get() || router.image().revision() == 0) {
      return;
    }
    ReportLeaders leaders = differing();
    if (leaders.getLeadersCount() == 0) {
      return;
    }
    underWay.set(true);
    var unused =
        router
            .propose(MetadataCommand.newBuilder().setReportLeaders(leaders).build(), TIMEOUT)
            .whenComplete(
                (outcome, fault) -> {
                  underWay.set(false);
                  if (fault == null) {
                    rolesChanged(); // Report changes made while this report was in flight.
                  } else {
                    LOG.debug("could not report leaders; retrying", fault);
                  }
                });
  }

  private ReportLeaders differing() {
    ReportLeaders.Builder leaders = ReportLeaders.newBuilder();
    for (long group : raft.groups()) {
      Replica replica = raft.replica(group);
      RaftGroupInfo known = router.image().groups().get(group);
      if (group == RaftGroupIds.METADATA || replica == null || known == null) {
        continue;
      }
      RaftGroupStatus status = replica.status();
      boolean reported =
          known.leaderNode() == router.nodeId() && known.leaderTerm() == status.term();
      int recoveries = raft.recoveries(group);
      if (status.ready() && !reported && recoveries == known.recoveries()) {
        leaders.addLeaders(
            RaftGroupLeader.newBuilder()
                .setRaftGroup(group)
                .setTerm(status.term())
                .setNodeId(router.nodeId())
                .setRecoveries(recoveries));
      }
    }
    return leaders.build();
  }

  @Override
  public void close() {
    thread.close();
  }
}
