package io.flotilla.node.kafka.call;

import io.flotilla.node.budget.Account;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The socket of a {@link Connection}. Its executor is the event loop. Thread-safe. */
public interface Transport extends Executor {
  /** The client's address, without the port. */
  String host();

  /** Sends a frame, with its length before it. Only on the event loop. */
  void send(List<ByteBuffer> parts);

  /** Whether earlier frames have mostly left. {@link Receiver#pump} runs when they have. */
  boolean isWritable();

  /** Stops or resumes the delivery of frames. Only on the event loop. */
  void pause(boolean paused);

  /** The account that pays for the connection. */
  Account account();

  /**
   * Charges a user from now on, and allows large frames. Throws CONNECTION_LIMIT if the connection
   * is one too many. Only on a call thread.
   *
   * @param user null for a client that is served without a login
   */
  void chargeTo(@Nullable String user);

  /** Closes the connection after the frames that were sent. */
  void close();
}
