package io.flotilla.client;

/**
 * How far a call got with one server before it failed.
 *
 * @param server {@code host:port}
 * @param reached the last step that worked
 * @param problem what failed after that step, as text
 */
public record ServerAttempt(String server, Reached reached, String problem) {

  /** The steps of a call, in order. */
  public enum Reached {
    /** The host name could not be resolved. */
    NOTHING,
    /** The host name was resolved, but no trusted server accepted a connection there. */
    NAME_RESOLVED,
    /** A server accepted the connection, but did not speak gRPC, or closed it before answering. */
    CONNECTED,
    /** A gRPC server answered. */
    GRPC_ANSWERED
  }
}
