package io.flotilla.node.raft.ratis;

import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.node.raft.interceptor.ApplyBacklogInterceptor;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.AppendStreams;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.UnansweredAppends;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.FollowerNextIndex;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;

/**
 * Ratis' gRPC transport, with a patched log appender that lets every follower catch up. Ratis loads
 * it by its class name.
 */
public final class FlotillaRpc implements RpcType {

  /** Delay before sending a new commit index. Under load, the next entry carries it sooner. */
  private static final long COMMIT_DELAY_MS = 25;

  private static final long FLUSH_PAUSE_NANOS = 1_000_000;
  private static final long NOTICE_PAUSE_NANOS = 100_000_000;

  @Override
  public String name() {
    return FlotillaRpc.class.getName();
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    return new Factory(parameters);
  }

  private static final class Factory extends GrpcFactory {
    private final Parameters parameters;

    Factory(Parameters parameters) {
      super(parameters);
      this.parameters = parameters;
    }

    @Override
    public GrpcServices newRaftServerRpc(RaftServer server) {
      return parameters
          .getNonNull(RaftTls.class.getName(), RaftTls.class)
          .services(server, GrpcConfigKeys.Server.servicesCustomizer(parameters));
    }

    @Override
    public LogAppender newLogAppender(
        RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
      FollowerNextIndex.install(follower);
      return new Appender(server, new UnansweredAppends(leader), follower);
    }
  }

  /**
   * A log appender with these changes from Ratis 3.3.
   *
   * <p>The first entry of a purged log is reported as unavailable, so a follower that needs it is
   * rebuilt. An entry is sent with the term of the previous entry, which is unknown in this case.
   * Ratis 3.3 still treats the entry as available. A follower whose log ends just before it then
   * never catches up: the two exchange the same messages forever. That happens to a follower that
   * was killed during a leader change. Storing that term durably would also work, but the case is
   * rare.
   *
   * <p>A follower may report that it lacks entries that it had acknowledged, because its disk lost
   * the end of its log. The leader then sends them again. Ratis continues after the acknowledged
   * index. It goes back only on the reply to the request that started there, so never while it
   * sends only heartbeats.
   *
   * <p>Entries that are on their way are not sent again; see {@link UnansweredAppends}.
   *
   * <p>When an appender ends, its streams are cancelled; see {@link AppendStreams}.
   *
   * <p>A follower that has acknowledged all entries gets the commit index {@value #COMMIT_DELAY_MS}
   * ms later, unless an entry has carried it by then. In the metadata group it gets it immediately.
   * Ratis wakes the appender for this, but then sends only entries and heartbeats that are due. So
   * a reader on a follower of a quiet partition waited for half an election timeout.
   *
   * <p>A requested heartbeat is sent after it was requested. Ratis clears the trigger with the next
   * message that it sends, even one that it had started earlier. The caller also waits for a reply
   * to a message later than one that may have been sent already. It then has to wait for the next
   * regular heartbeat.
   *
   * <p>During a membership change, an entry is sent only when the leader has it on disk. Otherwise
   * a leaving member can have the longest log after a crash. It then votes for no candidate, and
   * Ratis does not let it become one.
   *
   * <p>A follower that is being rebuilt is polled ten times a second. Ratis polls without a pause.
   *
   * <p>An appender whose stream broke waits until it has something to send. In Ratis it spins until
   * the next heartbeat is due, in every group, just when leaders have to be elected. While the
   * follower cannot be reached, the appender reconnects twice a second. Ratis would first use up
   * the quick retries that are meant for other errors.
   *
   * <p>Heartbeats continue while a follower reads no entries; see {@link ApplyBacklogInterceptor}.
   * Ratis would wait for the full stream, and send nothing else.
   *
   * <p>A follower with too many unanswered requests gets only heartbeats that are due. Ratis sends
   * it one for each new entry, which slows a replay.
   *
   * <p>A wake-up is not lost when the appender is not waiting yet; see {@link WakeupSignal}.
   */
  private static final class Appender extends GrpcLogAppender {
    private final AppendStreams streams;
    private final UnansweredAppends unanswered;
    private final WakeupSignal wakeup = new WakeupSignal(this, this::getWaitTimeMs);
    private final long commitDelayNanos;

    /** A heartbeat was requested for this call id or a later one. */
    private final AtomicLong asked = new AtomicLong(-1);

    /**
     * The newest request's call id. This and the next field are confined to the appender's thread.
     */
    private long newest = -1;

    /** The last commit index that was sent to the follower. */
    private long sentCommitIndex = RaftLog.INVALID_LOG_INDEX;

    /** When a newer commit index became available, by System.nanoTime. Valid only while one is. */
    private long commitNanos;

    private boolean commitPending;

    /** When the next rebuild notice may be sent to the follower, by System.nanoTime. */
    private long noticeNanos = System.nanoTime();

    Appender(RaftServer.Division server, UnansweredAppends leader, FollowerInfo follower) {
      super(server, leader, follower);
      unanswered = leader;
      streams = new AppendStreams(this, leader);
      boolean metadata =
          RaftGroupIds.fromRatis(server.getGroup().getGroupId()) == RaftGroupIds.METADATA;
      commitDelayNanos = metadata ? 0 : TimeUnit.MILLISECONDS.toNanos(COMMIT_DELAY_MS);
    }

    @Override
    public void run() throws IOException {
      try {
        super.run();
      } finally {
        streams.end();
      }
    }

    /** Ratis calls this after it opens streams, and again before it can reopen them. */
    @Override
    protected TimeDuration getRemainingWaitTime() {
      streams.recordCurrent();
      return super.getRemainingWaitTime();
    }

    @Override
    public boolean shouldSendAppendEntries() {
      return hasAppendEntries() || getHeartbeatWaitTimeMs() <= 0;
    }

    /** Requests count even after their timeout; see {@link UnansweredAppends}. */
    @Override
    public boolean hasPendingDataRequests() {
      return super.hasPendingDataRequests() || streams.awaitsReply() || streams.isFull();
    }

    @Override
    public AwaitForSignal getEventAwaitForSignal() {
      return wakeup;
    }

    @Override
    public void triggerHeartbeat() {
      ask(super.getCallId());
    }

    /**
     * Requests a heartbeat, because the caller then waits for a reply to this or a later call id.
     */
    @Override
    public long getCallId() {
      long next = super.getCallId();
      ask(next);
      return next;
    }

    private void ask(long from) {
      asked.accumulateAndGet(from, Math::max);
      super.triggerHeartbeat();
    }

    @Override
    protected void resetHeartbeatTrigger() {
      super.resetHeartbeatTrigger();
      if (asked.get() > newest) {
        super.triggerHeartbeat();
      }
    }

    @Override
    public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(
        long callId, boolean heartbeat) throws RaftLogIOException {
      if (heartbeat && hasPendingDataRequests() && getHeartbeatWaitTimeMs() > 0) {
        return null;
      }
      long committed = getRaftLog().getLastCommittedIndex();
      // While entries are unacknowledged, a heartbeat does not advance the follower's commit index.
      boolean confirmed = !hasPendingDataRequests();
      AppendEntriesRequestProto request =
          super.newAppendEntriesRequest(callId, heartbeat || streams.isFull());
      if (request != null && changesMembers(request)) {
        request = flushedPart(request);
      }
      if (request == null && commitDueInMs() <= 0) {
        request = super.newAppendEntriesRequest(callId, true);
      }
      if (request != null) {
        streams.sending(request);
        newest = callId;
        boolean plain = request.getEntriesCount() == 0 && confirmed;
        sentCommitIndex = Math.max(sentCommitIndex, plain ? committed : request.getLeaderCommit());
        commitPending = false;
      }
      return request;
    }

    private boolean changesMembers(AppendEntriesRequestProto request) {
      // A configuration entry is in the log shortly before Ratis switches to that configuration.
      return request.getEntriesCount() > 0
          && (!getServer().getRaftConf().getPreviousPeers().isEmpty()
              || request.getEntriesList().stream()
                  .anyMatch(entry -> entry.getConfigurationEntry().getOldPeersCount() > 0));
    }

    /** Trims the request to the entries that are flushed locally; null if none is. */
    private @Nullable AppendEntriesRequestProto flushedPart(AppendEntriesRequestProto request) {
      long flushed = getRaftLog().getFlushIndex();
      List<LogEntryProto> entries =
          request.getEntriesList().stream().filter(entry -> entry.getIndex() <= flushed).toList();
      if (entries.isEmpty()) {
        LockSupport.parkNanos(FLUSH_PAUSE_NANOS); // Ratis retries immediately.
        return null;
      }
      return request.toBuilder().clearEntries().addAllEntries(entries).build();
    }

    /**
     * Time until the commit index is due; Long.MAX_VALUE if the follower has it or an entry will
     * carry it.
     */
    private long commitDueInMs() {
      if (!hasUnsentCommit()) {
        commitPending = false;
        return Long.MAX_VALUE;
      }
      long now = System.nanoTime();
      if (!commitPending) {
        commitPending = true;
        commitNanos = now;
      }
      return TimeUnit.NANOSECONDS.toMillis(commitNanos + commitDelayNanos - now);
    }

    /**
     * Whether a new commit index must be sent. The same index is never sent twice for this reason.
     */
    private boolean hasUnsentCommit() {
      long known = Math.max(sentCommitIndex, getFollower().getCommitIndex());
      return getRaftLog().getLastCommittedIndex() > known && !hasPendingDataRequests();
    }

    @Override
    public long getWaitTimeMs() {
      return Math.min(super.getWaitTimeMs(), commitDueInMs());
    }

    /** Ratis calls this before each request, and holds no lock. So it may wait. */
    @Override
    public @Nullable TermIndex shouldNotifyToInstallSnapshot() {
      streams.awaitConnection();
      streams.awaitCapacity();
      if (firstAvailable() == null) {
        return null;
      }
      LockSupport.parkNanos(noticeNanos - System.nanoTime());
      noticeNanos = System.nanoTime() + NOTICE_PAUSE_NANOS;
      return firstAvailable();
    }

    /** The first entry that can be sent; null when the follower needs no earlier one. */
    private @Nullable TermIndex firstAvailable() {
      TermIndex first = super.shouldNotifyToInstallSnapshot();
      boolean sendable =
          first == null
              || first.getIndex() == RaftLog.LEAST_VALID_LOG_INDEX
              || getPrevious(first.getIndex()) != null;
      return sendable ? first : TermIndex.valueOf(first.getTerm(), first.getIndex() + 1);
    }

    @Override
    protected long getNextIndexForInconsistency(long firstSent, long lacking) {
      unanswered.rejected();
      if (lacking > getFollower().getMatchIndex() || lacking == firstSent) {
        return super.getNextIndexForInconsistency(firstSent, lacking);
      }
      return lacking;
    }
  }
}
