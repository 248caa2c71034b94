package io.flotilla.node.budget;

/** The resources that are counted for each caller. Each has its own limit. */
public enum Pool {
  /** Bytes of open calls, parsed requests, and the state of streams. */
  HEAP,
  /** The part of {@link #HEAP} that open streams hold even while they are idle. */
  STREAMS,

  /**
   * The part of {@link #HEAP} that holds requests which wait for capacity on other nodes. It has a
   * lower limit. Otherwise full nodes would wait for each other.
   */
  FORWARDS,
  /** Bytes in the transport: received and not yet parsed, or written and not yet sent. */
  BUFFERS,
  /** Connections on which a call was admitted. */
  CONNECTIONS,
  /** Connections on which no call was admitted yet. */
  NEW_CONNECTIONS
}
