package io.flotilla.node.kafka.login;

import io.flotilla.node.broker.access.Login;
import org.jspecify.annotations.Nullable;

/** The server's side of one SASL login. Its steps run one after the other, on call threads. */
interface Mechanism {

  /**
   * The answer to a message.
   *
   * @param login null if the client must send another message
   */
  record Step(String reply, @Nullable Login login) {}

  /**
   * Answers the client's next message, or throws. After an error with a delay, it may get the same
   * message again.
   *
   * @param sinceNanos when the message arrived
   */
  Step next(String message, long sinceNanos);
}
