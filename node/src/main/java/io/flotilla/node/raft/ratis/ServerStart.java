package io.flotilla.node.raft.ratis;

import io.flotilla.node.config.RaftConfig;
import java.io.IOException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.ExitUtils;

/**
 * Starts a Ratis server, and throws an exception if it cannot listen on its port. Ratis 3.3.0 would
 * exit the process instead, even when the node is embedded in tests. Thread-safe.
 */
public final class ServerStart {

  static {
    // At its first use, ExitUtils installs a handler for all threads of the process.
    Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
    ExitUtils.disableSystemExit();
    Thread.setDefaultUncaughtExceptionHandler(before);
  }

  private ServerStart() {}

  /** Opens the groups found on disk, and starts listening. */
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
}
