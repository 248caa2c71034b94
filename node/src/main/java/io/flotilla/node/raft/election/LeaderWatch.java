package io.flotilla.node.raft.election;

import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.raft.group.AddressBook;
import io.flotilla.node.raft.group.PeerNameResolver;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.work.TaskThread;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.ServerTransportFilter;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts elections at once, without waiting for the election timeout, where no leader can answer.
 *
 * <ul>
 *   <li>A leader's process is gone: a connection to the Raft port broke, and the leader's port
 *       refuses a new one. Then one follower asks to be elected; {@link PreVote} says which.
 *   <li>A group is new: the first of its members, who is to lead it, asks as soon as a majority has
 *       opened it.
 *   <li>A group has one member: it asks whenever it opens the group.
 *   <li>A node connects, is lost, or has moved: so that votes can be asked for, this node at once
 *       tries to connect to all that it could not reach; see {@link PeerConnections}.
 * </ul>
 *
 * Everything else (a leader that hangs, a host or a network that is lost, an election that fails)
 * is left to the timeout. An election is always safe; one too many costs a moment. Works on a
 * thread of its own.
 */
public final class LeaderWatch implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderWatch.class);

  /** A loopback or a data centre refuses within a few milliseconds. */
  private static final int PROBE_MS_MAX = 300;

  private static final int LOOKS = 10;
  private static final Duration LOOK_EVERY = Duration.ofMillis(30);

  /** Pause before the members of a group are asked again. */
  private static final Duration ASK_AGAIN = Duration.ofMillis(150);

  /** All nodes hear of a new group within some milliseconds, and take as many to open it. */
  private static final Duration OPEN_MAX = Duration.ofMillis(50);

  private final TaskThread thread =
      new TaskThread(
          "flotilla-leader-watch",
          "the check of leaders failed; elections and reconnections may be late");

  private final AddressBook addresses;
  private final PreVote preVote = new PreVote();
  private final AtomicBoolean looking = new AtomicBoolean();
  private volatile @Nullable RaftServer server;

  /** Groups whose followers were asked a moment ago. Confined to the thread. */
  private final Set<RaftGroupId> asked = new HashSet<>();

  public LeaderWatch(AddressBook addresses) {
    this.addresses = addresses;
    PeerNameResolver.open(addresses);
  }

  /** Begins; the server has started, with the groups of earlier runs. */
  public void start(RaftServer started) {
    server = started;
    addresses.listen(this::reconnect);
    for (RaftGroupId group : started.getGroupIds()) {
      elect(group, true);
    }
    reconnect(); // Somebody may have connected before there was a server to be told.
  }

  /**
   * A group was added to this node.
   *
   * @param members the first is to lead; none when this node waits to be let in
   */
  public void added(RaftGroupId group, List<String> members) {
    RaftServer here = server;
    if (here != null && !members.isEmpty() && members.get(0).equals(here.getId().toString())) {
      thread.after(
          members.size() == 1 ? Duration.ZERO : OPEN_MAX, () -> electWhenOpen(here, group, LOOKS));
    }
  }

  private void electWhenOpen(RaftServer here, RaftGroupId group, int looks) {
    try {
      var unused =
          preVote
              .isOpen(here, here.getDivision(group))
              .thenAcceptAsync(
                  open -> {
                    if (open) {
                      elect(group, false);
                    } else if (looks > 1) {
                      thread.after(ASK_AGAIN, () -> electWhenOpen(here, group, looks - 1));
                    }
                  },
                  thread);
    } catch (IOException e) {
      LOG.debug("group {} was closed meanwhile", group, e);
    }
  }

  /** Asks to be elected in a group that nobody leads. */
  private void elect(RaftGroupId group, boolean onlyAlone) {
    RaftServer here = server;
    if (here == null) {
      return;
    }
    try {
      RaftServer.Division division = here.getDivision(group);
      DivisionInfo info = division.getInfo();
      boolean alone = division.getRaftConf().getCurrentPeers().size() == 1;
      boolean waits =
          info.isFollower()
              && info.getLeaderId() == null
              && division.getRaftConf().getPeer(division.getId()) != null;
      TermIndex last = division.getRaftLog().getLastEntryTermIndex();
      long term = last == null ? 0 : last.getTerm();
      // Ratis refuses whoever asks with an older term than it has seen.
      if (waits && (alone || !onlyAlone) && term == info.getCurrentTerm()) {
        TermIndex end = last == null ? TermIndex.valueOf(0, 0) : last;
        here.startLeaderElection(handOver(division, division.getId(), end));
      }
    } catch (IOException | RuntimeException e) {
      LOG.debug("group {} elects a leader after its timeout", group, e);
    }
  }

  /** To be told of connections to the Raft port that begin and end. */
  public ServerTransportFilter filter() {
    return new ServerTransportFilter() {
      @Override
      public Attributes transportReady(Attributes attributes) {
        reconnect();
        return attributes;
      }

      @Override
      public void transportTerminated(Attributes attributes) {
        reconnect();
        connectionEnded();
      }
    };
  }

  /** Whoever connects is there; and when a leader is gone, the others are needed. */
  private void reconnect() {
    RaftServer here = server;
    if (here != null) {
      thread.execute(() -> PeerConnections.retryNow(here));
    }
  }

  private void connectionEnded() {
    if (server != null && looking.compareAndSet(false, true)) {
      lookLater(LOOKS);
    }
  }

  /** Several times: the port of a process that is being killed may close after its connections. */
  private void lookLater(int looks) {
    if (looks == 0) {
      looking.set(false);
      return;
    }
    thread.after(
        LOOK_EVERY,
        () -> {
          try {
            look();
          } finally {
            lookLater(looks - 1);
          }
        });
  }

  /** Looks at the leaders of all groups that this node follows in. */
  private void look() {
    RaftServer here = server;
    if (here == null) {
      return;
    }
    Map<RaftPeerId, Boolean> gone = new HashMap<>();
    for (RaftGroupId group : here.getGroupIds()) {
      try {
        RaftServer.Division division = here.getDivision(group);
        RaftPeer leader = followed(division);
        if (leader != null
            && gone.computeIfAbsent(leader.getId(), id -> refuses(leader))
            && asked.add(group)) {
          thread.after(ASK_AGAIN, () -> asked.remove(group));
          stand(group, leader.getId());
        }
      } catch (IOException e) {
        LOG.debug("group {} was closed meanwhile", group, e);
      }
    }
  }

  private static @Nullable RaftPeer followed(RaftServer.Division division) {
    DivisionInfo info = division.getInfo();
    RaftPeerId leader = info.getLeaderId();
    // One that is being replaced would close itself instead, although its vote may still be needed.
    boolean member =
        division.getRaftConf().getCurrentPeers().stream()
            .anyMatch(peer -> peer.getId().equals(division.getId()));
    return member && info.isFollower() && leader != null
        ? division.getRaftConf().getPeer(leader)
        : null;
  }

  private boolean refuses(RaftPeer peer) {
    ClusterNode node = addresses.of(peer.getId().toString());
    if (node == null) {
      return false;
    }
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(node.host(), node.raftPort()), PROBE_MS_MAX);
      return false;
    } catch (ConnectException e) {
      return true;
    } catch (IOException e) {
      LOG.debug("could not tell whether peer {} is down", peer.getId(), e);
      return false;
    }
  }

  /** Asks to be elected where that can succeed, unless somebody else has been. */
  private void stand(RaftGroupId group, RaftPeerId gone) {
    RaftServer here = server;
    if (here == null) {
      return;
    }
    try {
      RaftServer.Division division = here.getDivision(group);
      TermIndex last = lastFollowing(division, gone);
      if (last != null) {
        var unused =
            preVote
                .isFirst(here, division, gone, last)
                .thenAccept(first -> decide(here, division, gone, first));
      }
    } catch (IOException | RuntimeException e) {
      LOG.warn("could not start an election group={}", RaftGroupIds.fromRatis(group), e);
    }
  }

  /** Stands, or leaves it to the others; the leader may be back by now, or another one elected. */
  private static void decide(
      RaftServer here, RaftServer.Division division, RaftPeerId gone, boolean first) {
    long group = RaftGroupIds.fromRatis(division.getGroup().getGroupId());
    try {
      TermIndex last = lastFollowing(division, gone);
      if (last != null) {
        boolean standing =
            first
                && here.startLeaderElection(handOver(division, gone, last))
                    .getServerReply()
                    .getSuccess();
        LOG.info(
            "leader is gone group={} leader={} term={} standing={}",
            group,
            gone,
            division.getInfo().getCurrentTerm(),
            standing);
      }
    } catch (IOException | RuntimeException e) {
      LOG.warn("could not start an election group={}", group, e);
    }
  }

  /** Where the log ends, as long as nobody else was elected; null when somebody was. */
  private static @Nullable TermIndex lastFollowing(RaftServer.Division division, RaftPeerId gone) {
    RaftPeer leader = followed(division);
    return leader != null && leader.getId().equals(gone)
        ? division.getRaftLog().getLastEntryTermIndex()
        : null;
  }

  /** What the leader itself sends when it hands leadership over. */
  private static StartLeaderElectionRequestProto handOver(
      RaftServer.Division division, RaftPeerId leader, TermIndex last) {
    return StartLeaderElectionRequestProto.newBuilder()
        .setServerRequest(
            RaftRpcRequestProto.newBuilder()
                .setRequestorId(leader.toByteString())
                .setReplyId(division.getPeer().getId().toByteString())
                .setRaftGroupId(
                    ProtoUtils.toRaftGroupIdProtoBuilder(division.getGroup().getGroupId())))
        .setLeaderLastEntry(last.toProto())
        .build();
  }

  @Override
  public void close() {
    thread.close();
    preVote.close();
    PeerNameResolver.close(addresses);
  }
}
