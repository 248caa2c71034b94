package io.flotilla.node.raft.ratis;

import io.flotilla.node.raft.group.RaftGroupIds;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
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
 * Ratis' gRPC transport, with a patched log appender that lets every follower catch up. Ratis finds
 * it by name.
 */
public final class FlotillaRpc implements RpcType {

  /** Under load the next entry comes sooner and brings the news along. */
  private static final long NEWS_MS = 25;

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
      return new Appender(server, leader, follower);
    }
  }

  /**
   * Nine departures from Ratis 3.3.0.
   *
   * <p>An entry is sent with the term of the one before it, and of the first one of a purged log
   * nobody knows that. Ratis 3.3.0 calls it available all the same; a follower that stopped just
   * before it, as one does that was killed when the leader changed, has what it needs for it and
   * says so, and the two go on asking and answering for ever. Called unavailable, the follower is
   * rebuilt. It would be enough to keep that term, but durably, for a case as rare as this.
   *
   * <p>A follower may report that it lacks entries that it had acknowledged, because its disk lost
   * the end of its log. The leader then sends them again. Ratis goes on behind what was confirmed,
   * and back only for the answer to the very request that began there: never while it has
   * heartbeats alone to send.
   *
   * <p>An appender that ends takes its streams along; see {@link AppendStreams}.
   *
   * <p>A follower that has confirmed all that it was sent hears of what is committed {@value
   * #NEWS_MS} ms later, if no entry has told it by then; of the metadata at once. Ratis means to
   * tell it, and wakes the appender for that, but has it send nothing that is neither an entry nor
   * a heartbeat that is due: who read from a follower of a quiet partition waited for half an
   * election timeout.
   *
   * <p>A heartbeat that was asked for is sent behind the asking. Ratis forgets the wish with the
   * next request that it sends, also one that it had begun before, and has who asked look out for
   * an answer behind one that may have been sent already; the next heartbeat then has to do.
   *
   * <p>While members change, an entry is sent only when the leader has it on disk. Otherwise a
   * member that leaves can have the longest log after a crash. It then votes for nobody, and Ratis
   * does not let it stand for election.
   *
   * <p>A follower that is being rebuilt is asked ten times a second whether it is done. Ratis asks
   * without a pause, and the follower syncs a file each time.
   *
   * <p>An appender whose stream broke waits until it has something to send. In Ratis it loops
   * without a pause until the next heartbeat is due, in every group, just when leaders are to be
   * elected.
   *
   * <p>Who wakes the appender while it does not wait has woken it; see {@link WakeupSignal}.
   */
  private static final class Appender extends GrpcLogAppender {
    private final AppendStreams streams = new AppendStreams(this);
    private final WakeupSignal wakeup = new WakeupSignal(this, this::getWaitTimeMs);
    private final long newsAfterNanos;

    /** From this request on one was asked for. */
    private final AtomicLong asked = new AtomicLong(-1);

    /** The newest request; confined to the appender's thread, as is the next. */
    private long newest = -1;

    /** What of the log the follower was told to be committed. */
    private long told = RaftLog.INVALID_LOG_INDEX;

    /**
     * Since when it could be told of more, by System.nanoTime; meaningless unless there is news.
     */
    private long newsNanos;

    private boolean news;

    /** When the follower may next be told to rebuild, by System.nanoTime. */
    private long noticeNanos = System.nanoTime();

    Appender(RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
      super(server, leader, follower);
      boolean metadata =
          RaftGroupIds.fromRatis(server.getGroup().getGroupId()) == RaftGroupIds.METADATA;
      newsAfterNanos = metadata ? 0 : TimeUnit.MILLISECONDS.toNanos(NEWS_MS);
    }

    @Override
    public void run() throws IOException {
      try {
        super.run();
      } finally {
        streams.end();
      }
    }

    /** Called behind each opening of streams, and again before they can be opened anew. */
    @Override
    protected TimeDuration getRemainingWaitTime() {
      streams.look();
      return super.getRemainingWaitTime();
    }

    @Override
    public boolean shouldSendAppendEntries() {
      return hasAppendEntries() || getHeartbeatWaitTimeMs() <= 0;
    }

    @Override
    public AwaitForSignal getEventAwaitForSignal() {
      return wakeup;
    }

    @Override
    public void triggerHeartbeat() {
      ask(super.getCallId());
    }

    /** Called by who then looks out for an answer to this request or a later one. */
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
      long committed = getRaftLog().getLastCommittedIndex();
      // While entries are unconfirmed a heartbeat says nothing of what is committed.
      boolean confirmed = !hasPendingDataRequests();
      AppendEntriesRequestProto request = super.newAppendEntriesRequest(callId, heartbeat);
      if (request != null && changesMembers(request)) {
        request = flushedPart(request);
      }
      if (request == null && newsLeftMs() <= 0) {
        request = super.newAppendEntriesRequest(callId, true);
      }
      if (request != null) {
        newest = callId;
        boolean plain = request.getEntriesCount() == 0 && confirmed;
        told = Math.max(told, plain ? committed : request.getLeaderCommit());
        news = false;
      }
      return request;
    }

    private boolean changesMembers(AppendEntriesRequestProto request) {
      // The entry that begins a change is in the log a moment before Ratis takes its members.
      return request.getEntriesCount() > 0
          && (!getServer().getRaftConf().getPreviousPeers().isEmpty()
              || request.getEntriesList().stream()
                  .anyMatch(entry -> entry.getConfigurationEntry().getOldPeersCount() > 0));
    }

    /** The request with those entries that are on disk here; null when none is. */
    private @Nullable AppendEntriesRequestProto flushedPart(AppendEntriesRequestProto request) {
      long flushed = getRaftLog().getFlushIndex();
      List<LogEntryProto> entries =
          request.getEntriesList().stream().filter(entry -> entry.getIndex() <= flushed).toList();
      if (entries.isEmpty()) {
        LockSupport.parkNanos(FLUSH_PAUSE_NANOS); // Ratis asks again at once.
        return null;
      }
      return request.toBuilder().clearEntries().addAllEntries(entries).build();
    }

    /** Until the follower is told; Long.MAX_VALUE = it knows, or an entry will tell it. */
    private long newsLeftMs() {
      if (!hasNews()) {
        news = false;
        return Long.MAX_VALUE;
      }
      long now = System.nanoTime();
      if (!news) {
        news = true;
        newsNanos = now;
      }
      return TimeUnit.NANOSECONDS.toMillis(newsNanos + newsAfterNanos - now);
    }

    /** Never twice of the same: whom it does not help waits for something else than news. */
    private boolean hasNews() {
      long known = Math.max(told, getFollower().getCommitIndex());
      return getRaftLog().getLastCommittedIndex() > known && !hasPendingDataRequests();
    }

    @Override
    public long getWaitTimeMs() {
      return Math.min(super.getWaitTimeMs(), newsLeftMs());
    }

    @Override
    public @Nullable TermIndex shouldNotifyToInstallSnapshot() {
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
      if (lacking > getFollower().getMatchIndex() || lacking == firstSent) {
        return super.getNextIndexForInconsistency(firstSent, lacking);
      }
      return lacking;
    }
  }
}
