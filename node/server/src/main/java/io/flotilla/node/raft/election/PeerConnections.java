package io.flotilla.node.raft.election;

import io.flotilla.node.raft.group.RaftGroupIds;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.ratis.grpc.server.PeerClients;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpcWithProxy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resets the reconnect backoff of this node's connections to its peers. After a refused connection
 * gRPC retries a second later, then backs off to two minutes (gRPC's "Connection Backoff
 * Protocol"). Every call fails in the meantime. In Ratis 3.3 only a leader's appenders reset the
 * backoff. Without this class, a node that called a peer while it was down cannot reach it until
 * long after it restarts. Vote requests then fail, which can leave a group without a leader.
 * Requests for the commit index fail too, if that peer has become the leader. Stateless.
 */
public final class PeerConnections {

  private static final Logger LOG = LoggerFactory.getLogger(PeerConnections.class);

  private PeerConnections() {}

  /** Reconnects immediately on connections that are waiting in backoff. */
  static void retryNow(RaftServer server) {
    for (RaftPeer peer : peers(server)) {
      try {
        PeerClients.resetBackoff(server, peer);
      } catch (IOException e) {
        LOG.debug("the server is being closed", e);
      }
    }
  }

  /**
   * Replaces the connections to all peers. Blocks for seconds while the old ones close in parallel.
   */
  public static void replace(RaftServer server) {
    if (server.getServerRpc() instanceof RaftServerRpcWithProxy<?, ?> rpc) {
      Executor ownThread = task -> new Thread(task, "flotilla-raft-reconnect").start();
      CompletableFuture.allOf(
              peers(server).stream()
                  .map(peer ->
                      CompletableFuture.runAsync(
                          () -> rpc.getProxies().resetProxy(peer.getId()), ownThread))
                  .toArray(CompletableFuture<?>[]::new))
          .join();
    }
  }

  /** All peers that share a group with this node. */
  private static Set<RaftPeer> peers(RaftServer server) {
    Set<RaftPeer> peers = new HashSet<>();
    for (RaftGroupId group : server.getGroupIds()) {
      try {
        peers.addAll(server.getDivision(group).getGroup().getPeers());
      } catch (IOException e) {
        LOG.debug("replica was closed meanwhile raftGroup={}", RaftGroupIds.fromRatis(group), e);
      }
    }
    peers.removeIf(peer -> peer.getId().equals(server.getId()));
    return peers;
  }
}
