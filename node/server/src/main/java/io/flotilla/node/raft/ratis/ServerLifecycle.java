package io.flotilla.node.raft.ratis;

import io.flotilla.node.config.RaftConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.ExitUtils;
import org.apache.ratis.util.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts and closes a Ratis server. Thread-safe. */
public final class ServerLifecycle {

  private static final Logger LOG = LoggerFactory.getLogger(ServerLifecycle.class);

  /** How long to wait for connections to close after the groups are closed. */
  private static final long CONNECTIONS_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

  private static final long CHECK_INTERVAL_MS = 20;

  static {
    // At its first use, ExitUtils installs a handler for all threads of the process.
    Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
    ExitUtils.disableSystemExit();
    Thread.setDefaultUncaughtExceptionHandler(before);
  }

  private ServerLifecycle() {}

  /**
   * Opens the groups found on disk, and starts listening. Throws if it cannot listen on its port.
   * Ratis 3.3 would exit the process instead, even when the node is embedded in tests.
   */
  public static void start(RaftServer server, RaftConfig config) throws IOException {
    try {
      server.start();
    } catch (ExitUtils.ExitException e) {
      throw new IllegalStateException(
          "cannot listen on raft.host "
              + config.host()
              + ", raft.port "
              + config.port()
              + ": end the process that has this port, or choose another one",
          e);
    }
  }

  /**
   * Closes a Raft server. Waits until all its groups are closed, but not for its connections. Ratis
   * 3.3 has two connections to a peer, and waits three seconds for the streams of each, one after
   * the other. A busy peer may not respond, so closing could exceed the ten seconds that Docker
   * gives a node to stop.
   */
  public static void close(RaftServer server) {
    List<RaftServer.Division> groups = groups(server);
    Thread closing =
        Thread.ofPlatform().daemon().name("flotilla-raft-close").start(() -> closeAll(server));
    long groupsClosed = 0;
    try {
      while (closing.isAlive()) {
        closing.join(CHECK_INTERVAL_MS);
        if (groupsClosed == 0 && groups.stream().allMatch(ServerLifecycle::isClosed)) {
          groupsClosed = System.nanoTime();
        }
        if (groupsClosed != 0 && System.nanoTime() - groupsClosed > CONNECTIONS_NANOS_MAX) {
          LOG.info("peer connections did not close in time; continuing shutdown");
          return;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      LOG.warn("interrupted while the Raft server closes; nothing acknowledged is lost");
    }
  }

  private static void closeAll(RaftServer server) {
    try {
      server.close();
    } catch (IOException e) {
      LOG.warn("the Raft server did not close cleanly; nothing acknowledged is lost", e);
    }
  }

  private static List<RaftServer.Division> groups(RaftServer server) {
    List<RaftServer.Division> groups = new ArrayList<>();
    for (RaftGroupId id : server.getGroupIds()) {
      try {
        groups.add(server.getDivision(id));
      } catch (IOException e) {
        LOG.debug("a group is closed already raftGroup={}", id, e);
      }
    }
    return groups;
  }

  private static boolean isClosed(RaftServer.Division group) {
    return group.getInfo().getLifeCycleState() == LifeCycle.State.CLOSED;
  }
}
