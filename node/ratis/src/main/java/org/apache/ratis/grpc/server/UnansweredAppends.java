package org.apache.ratis.grpc.server;

import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Knows whether entries are still on their way to a follower. Ratis 3.3 forgets them after a
 * timeout, and after any rejection. A heartbeat then overtakes them and is rejected, so they are
 * sent again. The repeats are rejected in turn.
 *
 * <p>It stands between an appender and its leader, to see all replies. A follower answers the
 * requests of one stream in order. Thread-safe.
 */
public final class UnansweredAppends implements LeaderState {
  private final LeaderState leader;

  // The call ids of the newest requests with entries. All fields are guarded by this.
  private long sent = -1;
  private long answered = -1;

  /** After a rejection, requests are sent one at a time until one succeeds. */
  private boolean probing;

  public UnansweredAppends(LeaderState leader) {
    this.leader = leader;
  }

  /** Records a request. If it opens a new stream, earlier requests will never be answered. */
  synchronized void add(AppendEntriesRequestProto request, boolean newStream) {
    if (newStream) {
      answered = sent;
    }
    if (request.getEntriesCount() > 0) {
      sent = request.getServerRequest().getCallId();
    }
  }

  synchronized boolean any() {
    return answered < sent;
  }

  /** Whether more entries have to wait, because it is not yet known which the follower lacks. */
  synchronized boolean holdsBack() {
    return probing && any();
  }

  /** Call it before the follower's next index goes back. */
  public synchronized void rejected() {
    probing = true;
  }

  @Override
  public void onAppendEntriesReply(LogAppender appender, AppendEntriesReplyProto reply) {
    if (!reply.getIsHearbeat()) {
      synchronized (this) {
        answered = Math.max(answered, reply.getServerReply().getCallId());
        probing = probing && (any() || reply.getResult() != AppendResult.SUCCESS);
      }
    }
    leader.onAppendEntriesReply(appender, reply);
  }

  @Override
  public void restart(LogAppender appender) {
    leader.restart(appender);
  }

  @Override
  public AppendEntriesRequestProto newAppendEntriesRequestProto(
      FollowerInfo follower, List<LogEntryProto> entries, TermIndex previous, long callId) {
    return leader.newAppendEntriesRequestProto(follower, entries, previous, callId);
  }

  @Override
  public void checkHealth(FollowerInfo follower) {
    leader.checkHealth(follower);
  }

  @Override
  public boolean onFollowerTerm(FollowerInfo follower, long followerTerm) {
    return leader.onFollowerTerm(follower, followerTerm);
  }

  @Override
  public void onFollowerCommitIndex(FollowerInfo follower, long commitIndex) {
    leader.onFollowerCommitIndex(follower, commitIndex);
  }

  @Override
  public void onFollowerSuccessAppendEntries(FollowerInfo follower) {
    leader.onFollowerSuccessAppendEntries(follower);
  }

  @Override
  public boolean isFollowerBootstrapping(FollowerInfo follower) {
    return leader.isFollowerBootstrapping(follower);
  }
}
