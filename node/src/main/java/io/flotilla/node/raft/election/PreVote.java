package io.flotilla.node.raft.election;

import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.work.TaskThread;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the one follower that stands for election when a leader is gone. An election fails if the
 * candidate's log is shorter than a voter's (Ongaro, "Consensus", 3.6.1), or if two stand at once.
 * After that Ratis lets nobody stand before the election timeout. So each follower asks the others
 * for a pre-vote (the same, 9.6). That changes nothing, and the answer says where the other's log
 * ends. The follower with the longest log stands; a fixed order decides among equals. Thread-safe.
 */
final class PreVote implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(PreVote.class);

  /** An answer takes a few milliseconds, and hundreds on a busy node that has just started. */
  private static final long ANSWER_MS_MAX = 500;

  private static final int THREADS = 16;
  private static final int QUESTIONS_MAX = 1_000;
  private static final int IDLE_SECONDS = 10;

  /** Where another follower comes, seen from this one. */
  private enum Answer {
    BEFORE,
    BEHIND,
    NONE
  }

  /** A question too many, or one after the end, is dropped: the election timeout follows. */
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          THREADS,
          THREADS,
          IDLE_SECONDS,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(QUESTIONS_MAX),
          TaskThread.daemons("flotilla-pre-vote"),
          new ThreadPoolExecutor.DiscardPolicy());

  PreVote() {
    threads.allowCoreThreadTimeOut(true);
  }

  /**
   * Whether this node is to stand: a majority answers in time, and none of them comes before it.
   * Completes on a thread that may block.
   *
   * @param last where the log ends here
   */
  CompletableFuture<Boolean> isFirst(
      RaftServer here, RaftServer.Division division, RaftPeerId gone, TermIndex last) {
    int members = division.getRaftConf().getCurrentPeers().size();
    long term = division.getInfo().getCurrentTerm();
    List<RaftPeerId> order = order(division, gone);
    int own = order.indexOf(division.getId());
    List<CompletableFuture<Answer>> asked =
        order.stream()
            .filter(id -> !id.equals(division.getId()))
            .map(id -> ask(here, question(division, id, term, last), order.indexOf(id) < own))
            .toList();
    return CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new))
        .thenApplyAsync(
            all -> {
              List<Answer> answers = asked.stream().map(CompletableFuture::join).toList();
              return !answers.contains(Answer.BEFORE)
                  && 1 + Collections.frequency(answers, Answer.BEHIND) > members / 2;
            },
            threads);
  }

  /** The followers' order. It differs between groups, so that one node does not get them all. */
  private static List<RaftPeerId> order(RaftServer.Division division, RaftPeerId gone) {
    List<RaftPeerId> order =
        division.getRaftConf().getCurrentPeers().stream()
            .map(RaftPeer::getId)
            .filter(id -> !id.equals(gone))
            .sorted(Comparator.comparing(RaftPeerId::toString))
            .collect(Collectors.toCollection(ArrayList::new));
    Collections.rotate(order, (int) RaftGroupIds.fromRatis(division.getGroup().getGroupId()));
    return order;
  }

  /** Whether a majority has opened a new group. Before that an election would fail. */
  CompletableFuture<Boolean> isOpen(RaftServer here, RaftServer.Division division) {
    var members = division.getRaftConf().getCurrentPeers();
    return CompletableFuture.supplyAsync(
        () ->
            members.stream()
                    .map(RaftPeer::getId)
                    .filter(id -> !id.equals(division.getId()))
                    .filter(
                        id ->
                            reply(here, question(division, id, 0, TermIndex.valueOf(0, 0))) != null)
                    .limit(members.size() / 2)
                    .count()
                == members.size() / 2,
        threads);
  }

  private CompletableFuture<Answer> ask(
      RaftServer here, RequestVoteRequestProto question, boolean winsTie) {
    return CompletableFuture.supplyAsync(() -> answer(here, question, winsTie), threads)
        .completeOnTimeout(Answer.NONE, ANSWER_MS_MAX, TimeUnit.MILLISECONDS);
  }

  private static Answer answer(RaftServer here, RequestVoteRequestProto question, boolean winsTie) {
    RequestVoteReplyProto reply = reply(here, question);
    if (reply == null) {
      return Answer.NONE;
    }
    int longer =
        TermIndex.valueOf(reply.getLastEntry())
            .compareTo(TermIndex.valueOf(question.getCandidateLastEntry()));
    // In a later term it has begun to stand itself, or has promised its vote.
    return reply.getTerm() > question.getCandidateTerm() || longer > 0 || (longer == 0 && winsTie)
        ? Answer.BEFORE
        : Answer.BEHIND;
  }

  private static @Nullable RequestVoteReplyProto reply(
      RaftServer here, RequestVoteRequestProto question) {
    try {
      return here.getServerRpc().requestVote(question);
    } catch (IOException | RuntimeException e) {
      LOG.debug("follower did not report its last log index", e);
      return null;
    }
  }

  private static RequestVoteRequestProto question(
      RaftServer.Division division, RaftPeerId peer, long term, TermIndex last) {
    return RequestVoteRequestProto.newBuilder()
        .setPreVote(true)
        .setServerRequest(
            RaftRpcRequestProto.newBuilder()
                .setRequestorId(division.getId().toByteString())
                .setReplyId(peer.toByteString())
                .setRaftGroupId(
                    ProtoUtils.toRaftGroupIdProtoBuilder(division.getGroup().getGroupId())))
        .setCandidateTerm(term)
        .setCandidateLastEntry(last.toProto())
        .build();
  }

  @Override
  public void close() {
    threads.shutdownNow();
    TaskThread.end(threads, "flotilla-pre-vote");
  }
}
