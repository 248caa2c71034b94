package io.flotilla.node.raft.ratis;

import org.apache.ratis.util.OpenCloseState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads of a node's Raft groups. In Ratis 3.3, a leader's thread that counts acknowledgements
 * may fail with an exception when its log is closed. That is harmless, and is only logged at DEBUG.
 * Java prints any other uncaught exception on standard error. Thread-safe.
 */
public final class RaftThreads extends ThreadGroup {

  private static final Logger LOG = LoggerFactory.getLogger(RaftThreads.class);

  public RaftThreads(String peerId) {
    super(peerId);
  }

  @Override
  public void uncaughtException(Thread thread, Throwable fault) {
    if (isClosedLogError(fault)) {
      LOG.debug("thread {} stopped because its Raft log is closed", thread.getName(), fault);
    } else {
      super.uncaughtException(thread, fault);
    }
  }

  /**
   * Whether the error comes from a closed log. A log that was never opened has a different cause.
   */
  private static boolean isClosedLogError(Throwable fault) {
    return fault instanceof IllegalStateException
        && fault.getCause() != null
        && fault.getCause().getClass().getEnclosingClass() == OpenCloseState.class;
  }
}
