package io.flotilla.client;

/**
 * Is told what the cluster reports to a {@link Worker}. The methods run on the client's threads,
 * possibly at the same time, and must not block. Their exceptions are logged.
 */
public interface WorkListener {

  /**
   * The cluster has stored the event's ack. Only a reset, a restore or a forced recovery delivers
   * it again.
   */
  default void acknowledged(ReceivedEvent event) {}

  /**
   * The lease of an event that the handler has begun was lost before its ack. The event is
   * delivered again if it is still open.
   */
  default void expired(ReceivedEvent event) {}

  /**
   * A topic does not exist yet, and the worker waits for it. It may be the dead-letter topic.
   *
   * @param similar an existing topic with a similar name; empty if there is none
   */
  default void missing(String topic, String similar) {}
}
