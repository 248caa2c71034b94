package io.flotilla.node.broker.stream;

import com.google.protobuf.MessageLite;

/** Counts a call's messages against its caller's quota. A unary call over quota is rejected. */
public interface QuotaMeter {

  /** For calls without a limit on bytes. */
  QuotaMeter NONE = new QuotaMeter() {};

  default void received(MessageLite request) {}

  default void sent(MessageLite response) {}

  /** Counts the bytes of events that are in no message. Never rejects them. */
  default void passed(long bytes) {}

  /** How long the call's events must wait. */
  default long delayMs() {
    return 0;
  }
}
